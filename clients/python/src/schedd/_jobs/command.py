"""The worker's command line, for `schedd-worker` and for Django's `schedd_worker`."""

import argparse
import contextlib
import importlib
import logging
import math
import os
import re
import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any

from schedd._callbacks import get_logger
from schedd._durations import parse_duration
from schedd._errors import SchedulerError, invalid_argument
from schedd._jobs.app import App
from schedd._jobs.console_log import log_to_console
from schedd._jobs.reloader import is_reloaded, run_with_reloads
from schedd._settings import check_duration
from schedd._worker.blocking import Worker
from schedd._worker.job_process import is_job_process, serve_worker
from schedd._worker.options import WorkerOptions
from schedd._worker.process_pool import KILL_AFTER_MAX, ProcessSettings

KILL_AFTER_DEFAULT = "10s"

logger = get_logger("schedd.worker")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("-c", "--concurrency", type=int, metavar="N", help="jobs at the same time (default: 10)")
    add("-Q", "--queues", metavar="A,B", help="pull only from these (default: all of the app's)")
    for what, example in (("queue", "mail=50"), ("job", "transcode=1")):
        text = f"extra slots or processes for one {what} alone, as in {example}; repeatable"
        add(f"--{what}-concurrency", action="append", metavar="NAME=N", help=text)
    add("--health-port", type=int, metavar="PORT", help="answer /healthz and /readyz on this port")
    add("--health-host", metavar="ADDRESS", help="where that port listens (default: everywhere)")
    add("--stop-timeout", metavar="DURATION", help="how long a stop waits for jobs (default: 30s)")
    add("--idle-timeout", metavar="DURATION", help="exit with 0 after this long without a job")
    add("--lease-ttl", metavar="DURATION", help="how long a lease lasts (default: 15s)")
    add("--no-declare", action="store_true", help="leave jobs, queues and schedules unchanged")
    add("--reload", action="store_true", help="for development: restart when a .py file changes")
    levels = ("debug", "info", "warning", "error")
    add("--log-level", type=str.lower, choices=levels, help="root logger's level (default: info)")
    add = parser.add_argument_group("a process for each running job").add_argument
    add("--processes", type=int, metavar="N", help="run jobs in N processes instead of in threads")
    text = "kill a job this long after its timeout or cancellation"
    add("--kill-after", metavar="DURATION", help=f"{text} (default: {KILL_AFTER_DEFAULT})")
    add("--max-jobs", type=int, metavar="N", help="replace a process after N jobs")
    add("--max-memory", metavar="SIZE", help="replace a process that keeps more, as in 500MiB")


def work(app: App, given: Mapping[str, Any], command: Sequence[str]) -> None:
    """Runs the application's worker or, in a job process, the jobs that the worker sends.

    `given` holds the parsed options of `add_options`. `command` starts this program again.
    """
    log_to_console()
    if given["log_level"]:
        logging.root.setLevel(given["log_level"].upper())
    if is_job_process():
        code = app._identify_code()
        serve_worker(app._build_handlers(), app._fetch_input, code)
        return
    options, processes = _read_worker_options(given), _read_process_settings(given, command)
    if processes is not None:
        processes = replace(processes, code=app._identify_code())
    worker = app._build_worker(not given["no_declare"], options, processes)
    for plan in (pool.plan for pool in worker._pools):
        what = (", ".join(plan.handlers), ", ".join(plan.queues))
        logger.info("worker %s runs %s from the queues %s", worker.worker_id + plan.suffix, *what)
    blocking = Worker._from_async(worker)
    blocking.run()
    if worker.is_outdated and not blocking._was_asked_to_stop:
        _restart(command)


def _restart(command: Sequence[str]) -> None:
    """Replaces this program by the deployed code. Its process id stays, so no supervisor cares."""
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(Exception):
            stream.flush()
    os.execvp(command[0], list(command))


def _read_worker_options(given: Mapping[str, Any]) -> WorkerOptions:
    options = WorkerOptions(
        queue_concurrency=_parse_counts(given["queue_concurrency"], "--queue-concurrency"),
        job_concurrency=_parse_counts(given["job_concurrency"], "--job-concurrency"),
    )
    if given["health_port"] is not None:
        options["health_port"] = given["health_port"]
    if given["health_host"] is not None:
        options["health_host"] = given["health_host"]
    if given["concurrency"] is not None:
        options["concurrency"] = given["concurrency"]
    if given["queues"] is not None:
        options["queues"] = [name.strip() for name in given["queues"].split(",")]
    if given["stop_timeout"] is not None:
        options["stop_timeout"] = parse_duration(given["stop_timeout"], "--stop-timeout")
    if given["idle_timeout"] is not None:
        options["idle_timeout"] = parse_duration(given["idle_timeout"], "--idle-timeout")
    if given["lease_ttl"] is not None:
        options["lease_ttl"] = parse_duration(given["lease_ttl"], "--lease-ttl")
    return options


def _read_process_settings(
    given: Mapping[str, Any], command: Sequence[str]
) -> ProcessSettings | None:
    if given["processes"] is None:
        for key in ("kill_after", "max_jobs", "max_memory"):
            if given[key] is not None:
                why = "needs --processes, because a thread cannot be killed or replaced"
                raise invalid_argument(f"--{key.replace('_', '-')}", why)
        return None
    if os.name != "posix":
        raise invalid_argument("--processes", "needs Linux, macOS or another Unix")
    if given["concurrency"] is not None:
        why = "does not apply with --processes, where each process runs one job at a time"
        raise invalid_argument("--concurrency", why)
    if given["max_jobs"] is not None and given["max_jobs"] < 1:
        raise invalid_argument("--max-jobs", "must be 1 or more")
    kill_after = parse_duration(given["kill_after"] or KILL_AFTER_DEFAULT, "--kill-after")
    check_duration("--kill-after", kill_after, timedelta(), KILL_AFTER_MAX)
    memory = math.inf if given["max_memory"] is None else _parse_size(given["max_memory"])
    jobs = given["max_jobs"] or math.inf
    return ProcessSettings(given["processes"], command, kill_after, jobs, memory)


def _parse_counts(entries: Sequence[str] | None, option: str) -> dict[str, int]:
    counts: dict[str, int] = {}
    for entry in entries or ():
        parts = re.fullmatch(r"(.+)=([0-9]{1,9})", entry)
        if parts is None:
            raise invalid_argument(option, f"is {entry!r}; give NAME=N, as in mail=50")
        if parts[1] in counts:
            raise invalid_argument(option, f"names {parts[1]} twice")
        counts[parts[1]] = int(parts[2])
    return counts


def _parse_size(text: str) -> float:
    """Parses a number of bytes. It demands a unit, since Celery's bare number means kilobytes."""
    parts = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?) ?([KMG])(I?)B?", text.upper())
    if parts is None or not float(parts[1]):
        raise invalid_argument("--max-memory", f"is {text!r}; give a size such as 500MiB or 2GB")
    unit: int = (1024 if parts[3] else 1000) ** ("KMG".index(parts[2]) + 1)
    return float(parts[1]) * unit


def main(arguments: Sequence[str] | None = None) -> None:
    arguments = sys.argv[1:] if arguments is None else arguments
    parser = argparse.ArgumentParser(
        prog="schedd-worker",
        description="Runs the jobs of an application until SIGTERM or Ctrl-C.",
        epilog="It reads SCHEDD_ENDPOINTS, SCHEDD_API_KEY and SCHEDD_NAMESPACE.",
    )
    parser.add_argument("app", metavar="MODULE[:APP]", help="as in shop.jobs:app")
    parser.add_argument("modules", metavar="MODULE", nargs="*", help="more modules with jobs")
    add_options(parser)
    given = parser.parse_args(arguments)
    command = [sys.executable, "-m", "schedd", "worker", *arguments]
    if given.reload and not is_reloaded():
        run_with_reloads(command)
        return
    # Python does not put the working directory on the path of a console script.
    sys.path.insert(0, os.getcwd())
    module, _, attribute = given.app.partition(":")
    app = getattr(_import_module(module, parser), attribute or "app", None)
    if not isinstance(app, App):
        parser.error(f"{module} has no App named {attribute or 'app'}: give MODULE:NAME")
    for other in given.modules:
        _import_module(other, parser)
    try:
        work(app, vars(given), command)
    except SchedulerError as error:
        sys.exit(f"schedd-worker: {error}")


def _import_module(name: str, parser: argparse.ArgumentParser) -> object:
    name = name.removesuffix(".py").removeprefix("./").replace("/", ".")
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        # If the module exists and one of its own imports has failed, show the traceback.
        if not f"{name}.".startswith(f"{error.name}."):
            raise
        parser.error(f"there is no module {name} in {os.getcwd()} or among the installed ones")
