from django.conf import settings
from django.db import transaction
from django.http import JsonResponse
from django.urls import path

from .models import Account


@transaction.atomic
def withdraw(amount):
    account = (Account.objects.select_for_update() if settings.LOCKS_ROWS else Account.objects).get()
    if account.balance < amount:
        return None
    account.balance -= amount
    account.save()
    return account


urlpatterns = [path("withdraw", lambda request: JsonResponse({"paid": withdraw(80) is not None}))]
