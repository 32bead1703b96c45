"""The programs that misbehave on purpose.

test-cluster/interfaces/conformance/README.md describes them.
"""

import asyncio
import gc
import logging
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn

from driver.protocol import output_lock
from schedd import App, Client, JobRun, current_task, step

DROPPED_COUNT = 30
key_is_unusable = threading.Event()


def say(text: str) -> None:
    with output_lock:
        print(text, flush=True)


def read_key() -> str:
    key = "\n"
    try:
        key = Path(os.environ["BAD_DAY_KEY_FILE"]).read_text()
        return key
    finally:
        if "\n" in key:
            say("the key is unusable")
            key_is_unusable.set()


class BrokenStr(Exception):
    def __str__(self) -> str:
        raise TypeError("the message is broken")


class BrokenGetattr(Exception):
    def __getattr__(self, name: str) -> object:
        raise KeyError(name)


@dataclass(frozen=True)
class Frozen(Exception):
    reason: str


def raise_odd(kind: str) -> None:
    raise {
        "group": ExceptionGroup(
            "unhandled errors in a TaskGroup", [OSError("refused A"), OSError("refused B")]
        ),
        "broken_str": BrokenStr("declined"),
        "broken_getattr": BrokenGetattr("declined"),
        "frozen": Frozen("declined"),
        "message_is_dict": Exception({"status": 503}),
        "empty": KeyError(),
    }[kind]


def work(failure: type[BaseException] | None) -> None:
    """Runs a worker whose callbacks all raise `failure`. Without one, it has no callbacks."""

    def build_callback(name: str, raised: type[BaseException]) -> Callable[..., NoReturn]:
        def callback(*_: object) -> NoReturn:
            say(f"calling {name}")
            raise raised(f"{name} is broken")

        return callback

    def broken(**names: str) -> dict[str, Any]:
        return {key: build_callback(one, failure) for key, one in names.items()} if failure else {}

    logging.basicConfig(level="INFO", stream=sys.stdout)
    if failure:
        logging.root.handlers[0].addFilter(build_callback("log", RuntimeError))
    app = App("bad-day", api_key=read_key)

    @app.middleware
    def wrap(run: JobRun) -> Iterator[None]:
        if run.job == "wrapped":
            raise RuntimeError("middleware is broken")
        yield

    @app.job
    def succeed(kind: str) -> None:
        current_task().log.info("succeeding")

    @app.job
    def wrapped(kind: str) -> None:
        pass

    @app.job(**broken(retry_on="retryOn"))
    def fail(kind: str) -> None:
        raise RuntimeError("declined")

    @app.job
    def warn(kind: str) -> None:
        options = {"namespace": os.environ["SCHEDD_NAMESPACE"], **broken(on_warning="onWarning")}
        with Client(os.environ["SCHEDD_ENDPOINTS"], api_key=read_key, **options) as client:
            client.schedules.create(cron="0 9 31 * *", task={"worker": "succeed"})

    @app.job
    def outlast(kind: str) -> None:
        key_is_unusable.clear()
        say("outlast begins")
        key_is_unusable.wait()
        say("outlast returns")

    @app.job(name="oddStep")
    def odd_step(kind: str) -> None:
        step.run("odd", raise_odd, kind)

    app.job(name="odd")(raise_odd)
    app.work(**broken(on_error="onError", on_handler_error="onHandlerError"))


def reload() -> None:
    def load() -> App:
        app = App("bad-day", api_key=read_key)
        app.job(name="succeed")(raise_odd)
        return app

    logging.basicConfig(stream=sys.stdout)
    first = load()
    with first.worker(), first.worker():
        pass
    load().worker().start()
    say("reloading without a stop")
    load().worker().start()
    say("reloaded")
    threading.Event().wait()


def count_descriptors() -> int:
    return len(os.listdir("/dev/fd"))


def report_leaks(before: int, pause: Callable[[float], object]) -> None:
    say(f"dropped {DROPPED_COUNT}")
    for _ in range(100):
        gc.collect()
        pause(0.2)
        say(f"left {count_descriptors() - before}")
    say("gave up")


def drop_clients() -> None:
    """Drops blocking clients, and asyncio clients of a loop that lives on."""
    loop = asyncio.new_event_loop()
    before = count_descriptors()
    for _ in range(DROPPED_COUNT):
        App("bad-day", api_key=read_key).client.queues.get("default")
        loop.run_until_complete(App("bad-day", api_key=read_key).async_client.queues.get("default"))
    report_leaks(before, lambda seconds: loop.run_until_complete(asyncio.sleep(seconds)))


def drop_loops() -> None:
    client = App("bad-day", api_key=read_key).async_client
    asyncio.new_event_loop().run_until_complete(client.queues.get("default"))
    before = count_descriptors()
    for _ in range(DROPPED_COUNT):
        asyncio.new_event_loop().run_until_complete(client.queues.get("default"))
    report_leaks(before, time.sleep)


def run(day: str) -> None:
    days: dict[str, Callable[[], None]] = {
        "ordinary": lambda: work(None),
        "throwing": lambda: work(RuntimeError),
        "rejecting": lambda: work(asyncio.CancelledError),
        "reload": reload,
        "clients": drop_clients,
        "loops": drop_loops,
    }
    days[day]()
