"""The Django integration: `app`, configured by the setting SCHEDD, and a view for receivers."""

from typing import TYPE_CHECKING

from schedd import App
from schedd.contrib.django._app import configured_app
from schedd.contrib.django._receiver import DjangoStore, view

# `app` is omitted, because `import *` would otherwise require the setting SCHEDD.
__all__ = ["DjangoStore", "view"]

if TYPE_CHECKING:
    app: App
else:

    def __getattr__(name: str) -> App:
        """Creates `app` on first use, so that a project with only receivers needs no setting."""
        if name != "app":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return configured_app()
