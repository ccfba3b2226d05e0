"""Gives each process the test's Django settings, with the check's PostgreSQL as the database."""

import dataclasses
import functools
import importlib.util
import os
import pickle
import sys
from collections.abc import Iterable
from typing import Any

from ._effects import effect
from ._job import DjangoSettings
from ._refusal import refuse

_VARIABLE = "DJANGO_SETTINGS_MODULE"
# The options of libpq that choose a server or need TLS.
_ADDRESS_OPTIONS = ("host", "port", "service", "passfile", "ssl", "gss", "channel_binding", "require_auth", "user")


def capture() -> DjangoSettings | None:
    """The settings of the test's process, if it uses Django."""
    is_configured = "django.conf" in sys.modules and sys.modules["django.conf"].settings.configured
    if not is_configured and not (os.environ.get(_VARIABLE) and importlib.util.find_spec("django")):
        return None
    from django.conf import UserSettingsHolder, settings

    from ._packing import pack

    if not is_configured:
        return DjangoSettings(module=os.environ[_VARIABLE], overrides=None)
    # `settings.configure()` and `override_settings` each add a layer.
    layer, overrides = settings._wrapped, dict[str, object]()
    while isinstance(layer, UserSettingsHolder):
        overrides = {name: value for name, value in vars(layer).items() if name.isupper()} | overrides
        layer = layer.default_settings
    module = getattr(layer, "SETTINGS_MODULE", None)
    return DjangoSettings(module=module, overrides=pack(overrides) if overrides else None)


def has_database() -> bool:
    """Whether the settings name a database. A project may use PostgreSQL without Django's ORM."""
    from django.conf import settings

    return not settings.DATABASES.get("default", {}).get("ENGINE", "dummy").endswith("dummy")


def configure(module: str | None, packed_overrides: bytes | None) -> None:
    """Sets Django up as its test runner would."""
    import django
    from django.conf import settings
    from django.db.backends.signals import connection_created
    from django.test.utils import setup_test_environment

    overrides = pickle.loads(packed_overrides) if packed_overrides else {}
    if module:
        os.environ[_VARIABLE] = module
        for name, value in overrides.items():
            setattr(settings, name, value)
    else:
        settings.configure(**overrides)
    for database in settings.DATABASES.values():
        _redirect(database)
    connection_created.connect(_refuse_sqlite)
    django.setup()
    setup_test_environment(debug=False)
    _declare_mails()


def migrate() -> None:
    """Creates the tables of the default database."""
    from django.core.management import call_command

    call_command("migrate", run_syncdb=True, interactive=False, verbosity=0, skip_checks=True)


@dataclasses.dataclass
class Mail:
    """What counts of a mail. Its other headers, such as Message-ID and Date, differ each time."""

    to: list[str]
    subject: str
    body: str


def _declare_mails() -> None:
    """Makes each mail an effect when it is sent. The outbox would be lost with a client that crashes afterwards."""
    from django.core.mail.backends.locmem import EmailBackend

    send = EmailBackend.send_messages

    @functools.wraps(send)
    def send_and_declare(self: object, messages: Iterable[Any]) -> int:
        count = 0
        for message in messages:
            count += send(self, [message])
            effect(Mail(sorted(map(str, message.recipients())), str(message.subject), str(message.body)))
        return count

    EmailBackend.send_messages = send_and_declare


def _redirect(database: dict[str, Any]) -> None:
    engine = database.get("ENGINE", "")
    if "sqlite" in engine or "spatialite" in engine:
        # Files are real, so the project's own must stay closed.
        database["NAME"] = ":memory:"
    elif "postg" in engine:
        database.update(HOST="127.0.0.1", PORT="5432", NAME="postgres", USER="postgres")
        options = database.get("OPTIONS", {})
        database["OPTIONS"] = {name: value for name, value in options.items() if not name.startswith(_ADDRESS_OPTIONS)}


def _refuse_sqlite(connection: Any, **_: object) -> None:
    if connection.vendor == "sqlite":
        refuse(
            f"Django's database {connection.alias!r} is SQLite, which cannot be checked; "
            'use settings with the ENGINE "django.db.backends.postgresql", and `postgres=True`'
        )
