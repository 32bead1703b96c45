"""If this breaks, modules of the package depend on each other in a cycle, or load too late."""

import ast
import graphlib
import importlib.util
import subprocess
import sys
import unittest
from collections.abc import Collection, Iterator
from pathlib import Path

import schedd

PACKAGE = Path(schedd.__file__).parent


def to_module_name(path: Path) -> str:
    parts = path.relative_to(PACKAGE.parent).with_suffix("").parts
    return ".".join(parts).removesuffix(".__init__")


def find_imports(path: Path, modules: Collection[str]) -> Iterator[str]:
    """Yields every imported module, including imports in functions and under `TYPE_CHECKING`."""
    for node in ast.walk(ast.parse(path.read_text("utf-8"))):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            written = "." * node.level + (node.module or "")
            source = importlib.util.resolve_name(written, to_module_name(path.parent))
            for alias in node.names:
                # `from schedd import models` depends on that module, not on the whole package.
                submodule = f"{source}.{alias.name}"
                yield submodule if submodule in modules else source


class ImportsTest(unittest.TestCase):
    def test_there_are_no_cycles(self) -> None:
        paths = {to_module_name(path): path for path in PACKAGE.rglob("*.py")}
        graph = {name: set(find_imports(path, paths)) for name, path in paths.items()}
        self.assertIn("schedd._jobs.job", graph["schedd._jobs.app"])
        # This raises a CycleError that lists the modules of the cycle.
        graphlib.TopologicalSorter(graph).prepare()

    def test_using_a_name_of_the_package_loads_nothing(self) -> None:
        # A process that forks during a late import inherits its lock and hangs. Under freezegun,
        # a late import would also put the stand-in for `datetime` into our tables of types.
        code = (
            "import schedd, sys; loaded = set(sys.modules); from schedd import *; "
            "print(*set(sys.modules) - loaded)"
        )
        command = [sys.executable, "-B", "-c", code]
        late = subprocess.check_output(command, cwd=PACKAGE.parent, text=True)
        self.assertEqual(late.split(), [])
