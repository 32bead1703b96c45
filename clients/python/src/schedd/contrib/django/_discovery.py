"""Imports the modules of a Django project that define jobs."""

import functools
import logging
from importlib import import_module

from django.apps import apps
from django.conf import settings
from django.utils.module_loading import module_has_submodule

JOB_MODULES = ("jobs", "tasks")

logger = logging.getLogger("schedd.app")


def import_job_modules() -> None:
    for config in apps.get_app_configs():
        # Our own module `tasks` is the backend for django.tasks, which needs Django 6.
        if config.name == "schedd.contrib.django":
            continue
        for name in JOB_MODULES:
            if module_has_submodule(config.module, name):
                import_module(f"{config.name}.{name}")
    # Before all apps are ready, the URLconf would miss what they register, such as admin pages.
    if apps.ready and isinstance(getattr(settings, "ROOT_URLCONF", None), str):
        _import_views(settings.ROOT_URLCONF)


@functools.cache
def _import_views(urlconf: str) -> None:
    """Finds the jobs that only views import.

    Django's system checks import them too. Without this, a process that skips the checks, as each
    job process does, would know fewer jobs than one that runs them.
    """
    try:
        import_module(urlconf)
    except Exception:
        # A worker may be installed without the packages that only the views need.
        text = "%s cannot be imported, so jobs that only the views import will not run here"
        logger.warning(text, urlconf, exc_info=True)
