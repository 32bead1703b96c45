"""The worker's command line, for `schedd-worker` and for Django's `schedd_worker`."""

import argparse
import importlib
import logging
import os
import sys
from collections.abc import Mapping, Sequence
from typing import Any, Optional

from schedd._durations import parse_duration
from schedd._errors import SchedulerError
from schedd._jobs.app import App
from schedd._jobs.reloader import is_reloaded, run_with_reloads
from schedd._worker.loop import WorkerOptions

logger = logging.getLogger("schedd.worker")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("-c", "--concurrency", type=int, metavar="N", help="jobs at the same time (default: 10)")
    add("-Q", "--queues", metavar="A,B", help="pull only from these (default: all of the app's)")
    add("--stop-timeout", metavar="DURATION", help="how long a stop waits for jobs (default: 30s)")
    add("--lease-ttl", metavar="DURATION", help="how long a lease lasts (default: 15s)")
    add("--no-declare", action="store_true", help="leave queues and schedules as they are")
    add("--reload", action="store_true", help="for development: restart when a .py file changes")
    levels = ("debug", "info", "warning", "error")
    add("--log-level", type=str.lower, choices=levels, help="root logger's level (default: info)")


def work(app: App, given: Mapping[str, Any]) -> None:
    """Runs the application's worker. `given` holds the parsed options of `add_options`."""
    # basicConfig does nothing if the application has already configured logging.
    logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    if given["log_level"]:
        logging.root.setLevel(given["log_level"].upper())
    options = WorkerOptions()
    if given["concurrency"] is not None:
        options["concurrency"] = given["concurrency"]
    if given["queues"] is not None:
        options["queues"] = [name.strip() for name in given["queues"].split(",")]
    if given["stop_timeout"] is not None:
        options["stop_timeout"] = parse_duration(given["stop_timeout"], "--stop-timeout")
    if given["lease_ttl"] is not None:
        options["lease_ttl"] = parse_duration(given["lease_ttl"], "--lease-ttl")
    worker = app.worker(declare=not given["no_declare"], **options)
    wanted = worker._worker._poll_fields
    handlers, queues = ", ".join(wanted["handlers"]), ", ".join(wanted["queues"])
    logger.info("worker %s runs %s from the queues %s", worker.worker_id, handlers, queues)
    worker.run()


def main(arguments: Optional[Sequence[str]] = None) -> None:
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
    if given.reload and not is_reloaded():
        run_with_reloads([sys.executable, "-m", "schedd", "worker", *arguments])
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
        work(app, vars(given))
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
