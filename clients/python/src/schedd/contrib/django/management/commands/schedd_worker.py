"""`manage.py schedd_worker`."""

import argparse
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import connections
from django.utils.autoreload import get_child_arguments

from schedd import SchedulerError
from schedd._jobs.command import add_options, work
from schedd._jobs.reloader import is_reloaded, run_with_reloads
from schedd._worker.job_process import is_job_process
from schedd.contrib.django._app import configured_app


class Command(BaseCommand):
    help = "Runs the jobs in the modules `jobs` and `tasks` of the installed apps."

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        add_options(parser)

    def check(self, *args: Any, **kwargs: Any) -> None:
        # The worker has run the system checks already, so its job processes skip them.
        if not is_job_process():
            super().check(*args, **kwargs)

    def handle(self, *_: object, **options: Any) -> None:
        if options["reload"] and not is_reloaded():
            run_with_reloads(get_child_arguments())
            return
        app = configured_app()
        app._discover()
        # The main thread only waits from here on, so it returns its connections to the pool.
        connections.close_all()
        try:
            # This fails under some launchers, so it is only asked for if it is needed.
            command = get_child_arguments() if options["processes"] else []
            work(app, options, command)
        except SchedulerError as error:
            raise CommandError(str(error)) from error
