"""Makes both tables, so that `once` and the outbox can be turned on without a further step."""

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
    # Going back leaves the tables, since the outbox may hold tasks that nobody else has.
    operations = [migrations.RunPython(create_tables, migrations.RunPython.noop)]
