"""A Django view for webhook receivers, and a deduplication store in Django's own database."""

from collections.abc import Callable
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, connections, transaction
from django.http import HttpRequest, HttpResponse
from django.views.decorators.csrf import csrf_exempt

from schedd._receiver.claims import (
    KEEP,
    SWEEP_ISOLATION,
    TABLE,
    Statements,
    Sweeps,
    build_postgres_statements,
    build_sqlite_statements,
)
from schedd._sync.stores import claim_and_work
from schedd.contrib.django._eager.attempts import in_eager_job
from schedd.receiver import Done, Receiver, Result


def view(receiver: Receiver[Any]) -> Callable[[HttpRequest], HttpResponse]:
    """Builds a view, as in `path("hooks/charge", view(receiver))`.

    The view is exempt from CSRF and login checks, because it verifies the webhook's signature.
    """
    if not isinstance(receiver, Receiver):
        raise TypeError("view takes a blocking Receiver, since Django's transactions block")

    def receive_task(request: HttpRequest) -> HttpResponse:
        # Django bounds the body by DATA_UPLOAD_MAX_MEMORY_SIZE.
        status, headers, body = receiver.respond(request.headers, request.body)
        return HttpResponse(body, status=status, headers=headers)

    # This does the same as `login_not_required`, which needs Django 5.1.
    vars(receive_task)["login_required"] = False
    # Opt out of ATOMIC_REQUESTS. Its commit comes after the view, and could fail when the task has
    # already been recorded as done.
    for alias in settings.DATABASES:
        transaction.non_atomic_requests(alias)(receive_task)
    exempt: Callable[[HttpRequest], HttpResponse] = csrf_exempt(receive_task)
    return exempt


class DjangoStore:
    """Commits the handler's ORM writes and the task's key together, in PostgreSQL or SQLite.

    The handler runs in `transaction.atomic(using)`. Its context is that database's connection.
    """

    def __init__(
        self, using: str = DEFAULT_DB_ALIAS, *, table: str = TABLE, keep: timedelta = KEEP
    ) -> None:
        self._using = using
        self._sweeps = Sweeps()
        self._by_vendor = {
            "postgresql": build_postgres_statements(table, keep),
            "sqlite": build_sqlite_statements(table, keep),
        }

    def create_table(self, *_: object) -> None:
        """Creates the table if needed. In a migration, use `RunPython(store.create_table)`."""
        with transaction.atomic(self._using), connections[self._using].cursor() as cursor:
            for statement in self._statements().schema:
                cursor.execute(statement)

    def once(self, key: str, token: int, work: Callable[[Any], Done]) -> Result:
        connection = connections[self._using]
        if in_eager_job.get():
            # An eager job is never delivered twice, and may run inside its caller's transaction.
            with transaction.atomic(self._using):
                return work(connection)
        # Within a test's transaction, the isolation level can no longer be chosen.
        if self._sweeps.is_due() and not connection.in_atomic_block:
            self._sweep()
        with transaction.atomic(self._using, durable=True), connection.cursor() as cursor:
            ended = claim_and_work(
                cursor,
                self._statements(),
                (key, token),
                lambda: transaction.atomic(self._using),
                lambda: work(connection),
            )
        if isinstance(ended, Exception):
            raise ended
        return ended

    def _sweep(self) -> None:
        connection = connections[self._using]
        with transaction.atomic(self._using, durable=True), connection.cursor() as cursor:
            if connection.vendor == "postgresql":
                cursor.execute(SWEEP_ISOLATION)
            cursor.execute(self._statements().sweep)

    def _statements(self) -> Statements:
        vendor = connections[self._using].vendor
        if vendor not in self._by_vendor:
            raise ImproperlyConfigured(f"DjangoStore needs PostgreSQL or SQLite, not {vendor}")
        return self._by_vendor[vendor]
