"""The AppConfig that Django loads for `"schedd.contrib.django"` in INSTALLED_APPS."""

from django.apps import AppConfig

from schedd.contrib.django._app import configured_app


class ScheddConfig(AppConfig):
    name = "schedd.contrib.django"
    label = "schedd"

    def ready(self) -> None:
        # Read the setting now, so that a mistake fails at startup instead of at the first job.
        configured_app()
