"""Writes the reference of the Python client to the folder that the argument names."""

import importlib
import sys
from pathlib import Path

import pdoc

sys.path.insert(0, str(Path(__file__).parent.parent / "clients/python/src"))
modules = ["schedd", "schedd.models", "schedd.outbox", "schedd.receiver", "schedd.testing"]
# Users reach these classes through a client's attributes, such as `client.tasks`.
services = ["tasks", "groups", "schedules", "queues", "dead_letters", "reports"]
modules += [f"schedd._sync.{name}" for name in services]

# pdoc would not list these modules, because the package does not export them.
package = importlib.import_module("schedd")
package.__doc__ = f"{package.__doc__}\n" + "".join(f"- `{name}`\n" for name in modules[1:])

# It also shows inherited methods only if their own module has a page.
classes = [one for one in vars(package).values() if isinstance(one, type)]
bases = {base.__module__ for one in classes for base in one.__mro__[1:] if base not in classes}
modules += sorted(name for name in bases - set(modules) if name.startswith("schedd."))

pdoc.render.configure(docformat="google", show_source=False)
pdoc.pdoc(*modules, output_directory=Path(sys.argv[1]))
