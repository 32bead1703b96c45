"""Books each charge exactly once, with Django's ORM. A whole project in one file.

WEBHOOK_SECRET=whsec_... python3 django_receiver.py runserver
"""

import os
import secrets

import django
from django.conf import settings
from django.core.management import execute_from_command_line
from django.db import connection, models
from django.http import HttpRequest, JsonResponse
from django.urls import path

from schedd.contrib.django import DjangoStore, view
from schedd.receiver import Delivery, Receiver

settings.configure(
    ALLOWED_HOSTS=["127.0.0.1", "localhost"],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.sqlite3",
            "NAME": "shop.db",
            "ATOMIC_REQUESTS": True,
        }
    },
    MIDDLEWARE=["django.middleware.csrf.CsrfViewMiddleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY=secrets.token_hex(),
)
django.setup()


class Charge(models.Model):  # type: ignore[misc]
    task_id = models.TextField()
    cents = models.IntegerField()

    class Meta:
        app_label = "shop"


def charge(delivery: Delivery, _: object) -> dict[str, int]:
    booked = Charge.objects.create(task_id=delivery.task_id, cents=delivery.json()["cents"])
    return {"charged": booked.cents}


def charges(_: HttpRequest) -> JsonResponse:
    return JsonResponse(list(Charge.objects.values_list("task_id", flat=True)), safe=False)


store = DjangoStore()
receiver = Receiver(charge, secrets=os.environ["WEBHOOK_SECRET"], store=store)
urlpatterns = [path("hooks/charge", view(receiver)), path("charges", charges)]

if __name__ == "__main__":
    # A real project would create both tables in a migration.
    store.create_table()
    if Charge._meta.db_table not in connection.introspection.table_names():
        with connection.schema_editor() as editor:
            editor.create_model(Charge)
    execute_from_command_line()
