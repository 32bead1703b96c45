"""The codec of a union, whose data is read as the first of its types that fits."""

import contextlib
from collections.abc import Sequence, Set
from typing import Any

from schedd._values.changes import collect_changes, report_change
from schedd._values.codec import TAG_PREFIX, Codec, TypeMismatch
from schedd._values.equality import arrives_equal, check_arrival
from schedd._values.scalars import dump_tagged
from schedd._wire import Json

_FIX = "put the narrower type first, or tell them apart by a Literal field"
_TAGGED_SCHEMA = {
    "type": "object",
    "propertyNames": {"pattern": f"^\\{TAG_PREFIX}"},
    "minProperties": 1,
}


def build_union_codec(members: Sequence[Codec], is_optional: bool) -> Codec:
    """Builds the codec of a union of `members`, and of None if `is_optional` is set."""

    def load(data: Any, path: str) -> Any:
        if data is None and is_optional:
            return None
        mismatches = []
        for member in members:
            try:
                return member.load(data, path)
            except TypeMismatch as mismatch:
                mismatches.append(mismatch)
        raise _merge_mismatches(mismatches, path)

    def dump(value: Any, path: str) -> Any:
        if value is None and is_optional:
            return None
        mismatches = []
        for member in members:
            try:
                # A type that would change the value must leave it to a later one that keeps it.
                with collect_changes(None) if len(members) > 1 else contextlib.nullcontext():
                    data = member.dump(value, path)
            except TypeMismatch as mismatch:
                mismatches.append(mismatch)
                continue
            is_plain = len(members) == 1 and data is not None
            return data if is_plain else disambiguate(value, data, path)
        raise _merge_mismatches(mismatches, path)

    def disambiguate(value: Any, data: Any, path: str) -> Any:
        """Makes sure that no earlier type of the union reads `data` as something else."""
        try:
            arrives = load(data, path)
            check_arrival(value, arrives, path)
            if isinstance(value, Sequence) and isinstance(arrives, Set):
                report_change(path, TypeMismatch(path, "would arrive as a set, without its order"))
        except TypeMismatch as mismatch:
            # In `str | Path`, for example, a path is written as a string and needs its tag.
            tagged = dump_tagged(value, path)
            if tagged is None or not arrives_equal(value, load(tagged, path)):
                raise TypeMismatch(mismatch.path, f"{mismatch.why}: {_FIX}") from None
            return tagged
        return data

    def describe(defs: Json) -> Json:
        schemas = [member.describe(defs) for member in members]
        may_be_tagged = any(one.get("type") == "string" or not one for one in schemas[1:])
        more = [_TAGGED_SCHEMA] * may_be_tagged + [{"type": "null"}] * is_optional
        return {"anyOf": [*schemas, *more]}

    return Codec(dump, load, describe, is_optional)


def _merge_mismatches(mismatches: Sequence[TypeMismatch], path: str) -> TypeMismatch:
    if len(mismatches) == 1:
        return mismatches[0]
    return TypeMismatch(path, f"fits none of its types ({'; '.join(map(str, mismatches))})")
