"""Settings for a database that a check must not use: a Unix socket, with its own name, user and TLS."""

import os

SECRET_KEY = "for tests"
INSTALLED_APPS = ["bank"]
ROOT_URLCONF = "bank.views"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
LOCKS_ROWS = False
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": os.path.join(os.path.dirname(__file__), "sockets"),
        "PORT": 6543,
        "NAME": "bank",
        "USER": "teller",
        "OPTIONS": {"sslmode": "require"},
    }
}
