from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [
        migrations.CreateModel(
            "Account",
            [
                ("id", models.AutoField(primary_key=True)),
                ("balance", models.DecimalField(max_digits=8, decimal_places=2)),
            ],
        )
    ]
