"""What `"schedd.contrib.django"` in INSTALLED_APPS stands for."""

from django.apps import AppConfig

from schedd.contrib.django._app import configured_app


class ScheddConfig(AppConfig):
    name = "schedd.contrib.django"
    label = "schedd"

    def ready(self) -> None:
        # A wrong setting shows at the start, not at the first job.
        configured_app()
