"""Creates the tables for `once` and the outbox, so that both can be enabled at any time."""

from typing import Any

from django.db import migrations

from schedd.contrib.django import DjangoStore
from schedd.outbox import outbox_schema


def create_tables(_: object, editor: Any) -> None:
    connection = editor.connection
    if connection.vendor in ("postgresql", "sqlite"):
        DjangoStore(connection.alias).create_table()
    if connection.vendor == "postgresql":
        for statement in outbox_schema().split(";\n")[:-1]:
            editor.execute(statement)


class Migration(migrations.Migration):
    initial = True
    # Reverting keeps the tables, because the outbox may hold the only copy of some tasks.
    operations = [migrations.RunPython(create_tables, migrations.RunPython.noop)]
