"""A Django project with its own settings and migrations. These tests need PostgreSQL."""

import shutil
from pathlib import Path

import pytest


@pytest.fixture
def project(pytester):
    shutil.copytree(Path(__file__).with_name("project"), pytester.path, dirs_exist_ok=True)
    return pytester


def test_with_pytest_django(project):
    project.makeini("[pytest]\nDJANGO_SETTINGS_MODULE = settings")
    project.runpytest_subprocess().assert_outcomes(passed=4)


def test_with_settings_that_a_conftest_configures(project):
    project.makeconftest("""
        import django.conf, settings
        django.conf.settings.configure(**{name: value for name, value in vars(settings).items() if name.isupper()})
        django.setup()
    """)
    project.runpytest_subprocess("-p", "no:django", "test_bank.py::test_bug").assert_outcomes(passed=1)


def test_sqlite_is_refused_and_its_file_stays_closed(project):
    with open(project.path / "settings.py", "a") as settings:
        settings.write('DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db.sqlite3"}}\n')
    result = project.runpytest_subprocess("--ds=settings", "test_bank.py::test_bug")
    result.stdout.fnmatch_lines(["*NotCheckable: Django's database 'default' is SQLite*"])
    assert not (project.path / "db.sqlite3").exists()
