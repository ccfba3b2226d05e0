from django.db import models


class Account(models.Model):
    balance = models.DecimalField(max_digits=8, decimal_places=2)
