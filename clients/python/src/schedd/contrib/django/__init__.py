"""For Django: `app`, which the setting SCHEDD configures, and a receiver as a view."""

from typing import TYPE_CHECKING

from schedd import App
from schedd.contrib.django._app import configured_app
from schedd.contrib.django._receiver import DjangoStore, view

# Without `app`, which `import *` would need the setting for.
__all__ = ["DjangoStore", "view"]

if TYPE_CHECKING:
    app: App
else:

    def __getattr__(name: str) -> App:
        """A project that only has receivers needs no setting."""
        if name != "app":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return configured_app()
