"""A blocking advisory lock of django-pglock, as a context manager without a timeout."""

import os
import time

import django
from django.conf import settings

settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    INSTALLED_APPS=["pgactivity", "pglock"],
)
django.setup()

import pglock  # noqa: E402

with pglock.advisory("accounts"):
    print("overtake: mark holds")
    time.sleep(1)
    print("overtake: unmark holds")
