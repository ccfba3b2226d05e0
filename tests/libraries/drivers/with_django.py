"""Sells one item with Django, after the migrations of its own apps. Usage: with_django.py setup|bug|fix

The schema has 50 tables, of which clients write one.
"""

import sys

import django
from django.conf import settings
from django.core.management import call_command
from django.db import connection, models, transaction

database = {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "shop", "HOST": "localhost"}
apps = [f"django.contrib.{app}" for app in ["auth", "contenttypes", "sessions"]]
settings.configure(DATABASES={"default": database}, INSTALLED_APPS=apps)
django.setup()


class Stock(models.Model):
    amount = models.IntegerField()
    changed = models.DateTimeField(auto_now=True)

    class Meta:
        app_label = "shop"


if sys.argv[1] == "setup":
    call_command("migrate", verbosity=0)
    with connection.schema_editor() as editor:
        editor.create_model(Stock)
        for number in range(50 - len(connection.introspection.table_names())):
            editor.execute(f"CREATE TABLE other_{number} (id serial PRIMARY KEY, stock int REFERENCES shop_stock)")
    Stock.objects.create(amount=10)
else:
    with transaction.atomic():
        stock = (Stock.objects.select_for_update() if sys.argv[1] == "fix" else Stock.objects).get()
        stock.amount -= 1
        stock.save()
