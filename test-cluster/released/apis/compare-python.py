"""Prints what griffe finds broken in a package: compare-python.py RELEASED_FOLDER TODAYS_FOLDER

Griffe compares what the public modules export. A program also uses classes that it never imports,
such as that of `client.queues`, so this adds each class that a public signature leads to.
"""

import ast
import sys
from collections.abc import Iterator

import griffe

# A job's `signature` is how our own modules share its schemas. No program has a use for it.
INTERNAL_CLASSES = {"Signature"}


class LateAttributes(griffe.Extension):
    """Adds the attributes that are assigned outside `__init__`, which griffe does not look for."""

    def on_class_members(self, *, node: ast.AST, cls: griffe.Class, **_: object) -> None:
        for statement in ast.walk(node):
            if isinstance(statement, ast.Assign):
                target, source = statement.targets[0], statement.value
            elif isinstance(statement, ast.AnnAssign):
                target, source = statement.target, statement.annotation
            else:
                continue
            is_own = isinstance(target, ast.Attribute) and ast.unparse(target.value) == "self"
            if is_own and target.attr not in cls.members:
                value = griffe.safe_get_expression(source, parent=cls)
                cls.set_member(target.attr, griffe.Attribute(target.attr, value=value))


def load(folder: str) -> griffe.Module:
    extensions = griffe.load_extensions(LateAttributes)
    return griffe.load("schedd", search_paths=[folder], extensions=extensions, resolve_aliases=True)


def list_mentioned_classes(owner: griffe.Object) -> Iterator[griffe.Class]:
    """Yields the package's classes that the object's public members are, take or return."""
    for member in owner.all_members.values():
        if not member.is_public or member.name == "__init__":
            continue
        if member.is_alias and not member.target_path.startswith("schedd."):
            continue
        target = member.final_target if member.is_alias else member
        if target.is_module:
            yield from list_mentioned_classes(target)
        elif target.is_class:
            yield target
        elif target.is_function:
            for expression in [target.returns, *(one.annotation for one in target.parameters)]:
                yield from list_named_classes(expression, owner.package)
        elif target.is_attribute:
            yield from list_named_classes(target.annotation or target.value, owner.package)


def list_named_classes(expression: object, package: griffe.Module) -> Iterator[griffe.Class]:
    for part in expression.iterate(flat=True) if isinstance(expression, griffe.Expr) else []:
        found = find_class(package, part.canonical_path) if isinstance(part, griffe.Expr) else None
        if found is not None:
            yield found


def find_class(package: griffe.Module, path: str) -> griffe.Class | None:
    try:
        found = package.modules_collection[path]
        found = found.final_target if found.is_alias else found
    except KeyError, griffe.AliasResolutionError:
        return None
    return found if found.is_class else None


def collect_reachable_classes(package: griffe.Module) -> dict[str, griffe.Class]:
    found: dict[str, griffe.Class] = {}
    pending = list(list_mentioned_classes(package))
    while pending:
        one = pending.pop()
        if one.path not in found and one.name not in INTERNAL_CLASSES:
            found[one.path] = one
            pending.extend(list_mentioned_classes(one))
    return found


def list_breaks(old: griffe.Module, new: griffe.Module) -> Iterator[griffe.Breakage]:
    yield from griffe.find_breaking_changes(old, new)
    todays = collect_reachable_classes(new)
    for path, was in collect_reachable_classes(old).items():
        # The class may have moved to another private module.
        namesakes = (one for one in todays.values() if one.name == was.name)
        twin = todays.get(path) or next(namesakes, None)
        for breakage in griffe.find_breaking_changes(was, twin) if twin else []:
            # Only the package itself constructs a class that it does not export.
            if breakage.obj.name != "__init__":
                yield breakage


def describe(breakage: griffe.Breakage) -> str:
    parameter = breakage.old_value or breakage.new_value
    suffix = f"({parameter.name})" if isinstance(parameter, griffe.Parameter) else ""
    return f"{breakage.obj.path}{suffix}: {breakage.kind.value}"


def is_harmless(breakage: griffe.Breakage) -> bool:
    if breakage.kind is griffe.BreakageKind.CLASS_REMOVED_BASE:
        # A class with type parameters inherits from Generic without naming it.
        lost = {str(base) for base in breakage.old_value} - set(map(str, breakage.new_value))
        if breakage.obj.type_parameters and all(base.startswith("Generic[") for base in lost):
            return True
        # A TypedDict only copies the keys of its bases, and those are compared anyway.
        family = [breakage.obj, *breakage.obj.mro()]
        return any(str(base) == "TypedDict" for one in family for base in one.bases)
    # The value of an attribute is no part of its interface. The version, for one, always changes.
    return breakage.kind is griffe.BreakageKind.ATTRIBUTE_CHANGED_VALUE


breaks = list_breaks(load(sys.argv[1]), load(sys.argv[2]))
for line in sorted({describe(one) for one in breaks if not is_harmless(one)}):
    print(line)
