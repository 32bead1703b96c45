# pyright: reportUnnecessaryTypeIgnoreComment=error
"""Only type-checked, by mypy and pyright. Each `type: ignore` marks a line that must be refused."""

from collections.abc import Iterator, Sequence
from typing import assert_type
from uuid import UUID

from schedd import (
    All,
    App,
    AsyncHandle,
    Group,
    Handle,
    JobCall,
    JobFailed,
    JobRun,
    RetryAfter,
    Step,
    chain,
)
from schedd.models import RateLimit
from schedd.receiver import AsyncStore, Store

app = App("types")


@app.job
def charge(customer: UUID, cents: int = 0) -> str:
    return ""


@app.job(queue="mail")
async def mail(to: str) -> int:
    return 1


@app.declaration(has_failure_handler=True)
def resize(width: int) -> bytes:
    raise NotImplementedError


@app.batch_job(size=2, wait="1s")
def index(items: list[int]) -> Sequence[str | Exception]:
    return []


@resize.implement
def run_resize(width: int) -> bytes:
    return b""


@resize.on_failure
def tell(failure: JobFailed, width: int) -> None: ...


def takes_text(width: str) -> bytes:
    return b""


def returns_text(width: int) -> str:
    return ""


def tells_text(failure: JobFailed, width: str) -> None: ...


@app.digest_job(wait="5m")
async def notify(events: list[int]) -> list[str]:
    return []


@app.declaration
async def scale(width: int) -> str:
    raise NotImplementedError


@app.batch_job(size=2, wait="1s", retry_on=(ConnectionError, TimeoutError))
def announce(items: list[int]) -> None:
    raise RetryAfter("60s")


@app.middleware
def measure(run: JobRun) -> Iterator[None]:
    yield


App(
    "dialect",
    defaults={"timeout": "5m", "retry": {"attempts": 3}, "retry_on": OSError},
    queues={"mail": {"timeout": "1m", "jitter": "30s"}, "old": {"attempt_timeout": None}},
)


async def right(customer: UUID) -> None:
    assert_type(charge(customer), str)
    assert_type(await mail("a"), int)
    assert_type(charge.using(delay="1d").enqueue(customer, cents=5).result(), str)
    assert_type(mail.enqueue("a").result(), int)
    assert_type(await (await mail.aenqueue(to="a")).result(), int)
    assert_type(app.enqueue_many([resize.prepare(1)])[0].result(), bytes)
    members = All([resize.prepare(1).named("a"), All([]).next(mail.prepare("a"))])
    assert_type(members.next(charge.prepare(customer)).enqueue().result(), str)
    assert_type(next(app.awaited().results(mail)).result, int)
    assert_type(await app.async_awaited().result(resize, "a"), bytes)
    assert_type(notify.enqueue(1).result(), list[str])
    assert_type(index.enqueue(1).result(), str)
    charge.schedule("daily", {"cron": "@daily"}, customer)
    charge.schedule("hourly", {"every": "1h", "overlap_policy": "buffer-one"}, customer)
    assert_type(scale.enqueue(1).result(), str)
    assert_type(announce.enqueue(1).result(), None)
    assert_type(chain(mail.prepare("a"), scale, mail, resize).enqueue().result(), bytes)
    assert_type(chain(mail.prepare("a"), scale.step()).enqueue().result(), str)


async def wrong(customer: UUID) -> int:
    charge.enqueue("ada")  # type: ignore[arg-type]
    charge.enqueue()  # type: ignore[call-arg]
    charge.enqueue(customer, cent=5)  # type: ignore[call-arg]
    charge.using(dely="1d")  # type: ignore[call-arg]
    charge.using(delay="1d").enqueue(5)  # type: ignore[arg-type]
    charge.schedule("daily", {"cron": "@daily"}, "ada")  # type: ignore[arg-type]
    await mail.aenqueue(5)  # type: ignore[arg-type]
    notify.enqueue([1])  # type: ignore[arg-type]
    chain(mail, scale)  # type: ignore[call-overload]
    app.start_jobs(charge)  # type: ignore[arg-type]
    index.enqueue("1")  # type: ignore[arg-type]
    resize.implement(takes_text)  # type: ignore[arg-type]
    resize.implement(returns_text)  # type: ignore[arg-type]
    resize.on_failure(tells_text)  # type: ignore[arg-type]
    return charge.enqueue(customer).result()  # type: ignore[return-value]


def widen(call: JobCall[int], step: Step[int], group: Group[int], handle: Handle[int]) -> None:
    """These classes are covariant, which a type checker infers from their members."""
    _call: JobCall[object] = call
    _step: Step[object] = step
    _group: Group[object] = group
    _handle: Handle[object] = handle


def widen_stores(store: Store[int], of_asyncio: AsyncStore[int], handle: AsyncHandle[int]) -> None:
    _store: Store[object] = store
    _of_asyncio: AsyncStore[object] = of_asyncio
    _handle: AsyncHandle[object] = handle


assert_type(RateLimit(None, max_concurrent_dispatches=None).max_concurrent_dispatches, int)
