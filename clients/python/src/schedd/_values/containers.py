"""The codecs of values that hold other values: collections, tuples, mappings and records."""

import contextlib
import json
import re
from collections import abc
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from schedd._values.changes import tolerate_change
from schedd._values.codec import Codec, TypeMismatch, add_tag, expect, join_path, split_tag
from schedd._values.equality import arrives_equal, check_arrival, is_collection
from schedd._wire import Json

Load = Callable[[Any, str], Any]

# No payload has room for more, and converting a huge `range` would block the process.
ITEMS_MAX = 1024 * 1024


def build_collection_codec(kind: type, item: Codec) -> Codec:
    """Builds the codec of a list, set or tuple of any length. Any collection arrives as `kind`."""
    is_set = issubclass(kind, abc.Set)
    load_item = _as_hashable(item.load) if is_set else item.load

    def dump(value: Any, path: str) -> Any:
        if isinstance(value, Iterator):
            # Reading it here would leave the caller with an empty one, or might never end.
            raise TypeMismatch(path, "is an iterator, which can be read only once: give list(…)")
        expect(is_collection(value), f"a {kind.__name__}", value, path)
        if len(value) > ITEMS_MAX:
            raise TypeMismatch(path, f"has more than {ITEMS_MAX} items")
        dumped = [item.dump(one, f"{path}[{at}]") for at, one in enumerate(value)]
        if is_set:
            # This refuses items that cannot be hashed when they arrive.
            load(dumped, path)
        # Sets are sorted so that equal values give equal payloads in every process. Otherwise the
        # hash of the application's declared schedules would differ between workers.
        return sorted(dumped, key=json.dumps) if isinstance(value, abc.Set) else dumped

    def load(data: Any, path: str) -> Any:
        tag, items = split_tag(data)
        fits = isinstance(items, list) and tag in (None, "set", "frozenset")
        expect(fits, "a list", data, path)
        return kind([load_item(one, f"{path}[{at}]") for at, one in enumerate(items)])

    return Codec(dump, load, lambda defs: {"type": "array", "items": item.describe(defs)})


def build_tuple_codec(items: Sequence[Codec], build: Callable[[Any], Any] = tuple) -> Codec:
    def pairs(value: Any, path: str) -> list[tuple[Codec, Any, str]]:
        fits = isinstance(value, (list, tuple)) and len(value) == len(items)
        expect(fits, f"a tuple of {len(items)}", value, path)
        return [(items[at], one, f"{path}[{at}]") for at, one in enumerate(value)]

    def describe(defs: Json) -> Json:
        each = {"prefixItems": [item.describe(defs) for item in items]} if items else {}
        return {"type": "array", **each, "minItems": len(items), "maxItems": len(items)}

    return Codec(
        lambda value, path: [item.dump(one, at) for item, one, at in pairs(value, path)],
        lambda data, path: build([item.load(one, at) for item, one, at in pairs(data, path)]),
        describe,
    )


def build_mapping_codec(keys: Codec, values: Codec, *, is_frozen: bool = False) -> Codec:
    """Builds the codec of a dict, or of a frozendict.

    The dict becomes an object if its keys can be told from their text. Otherwise, as for the keys
    1 and "1", it becomes a tagged list of pairs.
    """
    load_key = _as_hashable(keys.load)

    def read_name(name: str, path: str) -> Any:
        try:
            return load_key(name, path)
        except TypeMismatch:
            if not re.fullmatch(r"-?\d{1,100}", name):
                raise
            return load_key(int(name), path)

    def to_name(key: Any, data: Any) -> str | None:
        name = data if isinstance(data, str) else str(data)
        with contextlib.suppress(TypeMismatch):
            if isinstance(data, (str, int)) and arrives_equal(key, read_name(name, "")):
                return name
        return None

    def dump(value: Any, path: str) -> Any:
        expect(isinstance(value, Mapping), "a dict", value, path)
        pairs, named = [], {}
        for key in value:
            at = join_path(path, key)
            pairs.append([keys.dump(key, at), values.dump(value[key], at)])
            named[to_name(key, pairs[-1][0])] = pairs[-1][1]
        if None not in named and len(named) == len(pairs) and split_tag(named)[0] is None:
            return named
        # Loading the keys proves that they are hashable and distinct when they arrive.
        _load_pairs(pairs, path, load_key, lambda data, _: data)
        return add_tag("dict", pairs)

    def load(data: Any, path: str) -> Any:
        tag, pairs = split_tag(data)
        if tag is None:
            expect(isinstance(data, dict), "a dict", data, path)
            return _load_pairs(data.items(), path, read_name, values.load)
        is_list = tag == "dict" and isinstance(pairs, list)
        if not is_list or not all(isinstance(one, list) and len(one) == 2 for one in pairs):
            raise TypeMismatch(path, f"must be a dict, not a tagged {tag}")
        return _load_pairs(pairs, path, load_key, values.load)

    def describe(defs: Json) -> Json:
        if keys.describe(defs).get("type") not in ("string", "integer"):
            return {"type": "object"}
        return {"type": "object", "additionalProperties": values.describe(defs)}

    if is_frozen:
        return Codec(dump, lambda data, path: frozendict(load(data, path)), describe)
    return Codec(dump, load, describe)


def build_record_codec(
    members: Mapping[str, Codec], required: Collection[str], others: Codec | None = None
) -> Codec:
    """Builds the codec of a dict with fixed keys. `others` converts any further keys.

    Without `others`, `load` ignores unknown keys, because a newer producer may have added them.
    """

    def find_codec(key: object, path: str) -> Codec:
        codec = members.get(key, others) if isinstance(key, str) else None
        if codec is None:
            known = ", ".join(members) or "none"
            raise TypeMismatch(join_path(path, key), f"is unknown; there are: {known}")
        return codec

    def dump(value: Any, path: str) -> Any:
        expect(isinstance(value, Mapping), "a dict", value, path)
        codecs = {key: find_codec(key, path) for key in value}
        for key in required:
            if key not in value:
                raise TypeMismatch(join_path(path, key), "is required")
        return {key: one.dump(value[key], join_path(path, key)) for key, one in codecs.items()}

    def load(data: Any, path: str) -> Any:
        expect(isinstance(data, dict), "an object", data, path)
        loaded = {}
        for key, member in members.items():
            if key in data:
                loaded[key] = member.load(data[key], join_path(path, key))
            elif key in required:
                # A missing optional value becomes None, because other languages omit such values.
                if not member.is_optional:
                    raise TypeMismatch(join_path(path, key), "is required")
                loaded[key] = None
        if others is not None:
            rest = [key for key in data if key not in members]
            loaded.update({key: others.load(data[key], join_path(path, key)) for key in rest})
        return loaded

    def describe(defs: Json) -> Json:
        properties = {key: one.describe(defs) for key, one in members.items()}
        schema: Json = {"type": "object", "properties": properties}
        if needed := [key for key in members if key in required and not members[key].is_optional]:
            schema["required"] = needed
        if others is not None:
            schema["additionalProperties"] = others.describe(defs)
        return schema

    return Codec(dump, load, describe)


def build_dataclass_codec(kind: type, names: Sequence[str], fields: Codec) -> Codec:
    """Builds the codec of a dataclass. `fields` converts the arguments of its constructor."""

    def dump(value: Any, path: str) -> Any:
        # A subclass is refused, because it would arrive without its additional fields.
        expect(type(value) is kind, kind.__name__, value, path)
        data = fields.dump({name: getattr(value, name) for name in names}, path)
        # The worker calls the constructor again. That may change a field in `__post_init__`, or
        # give another value to a field that is not one of its arguments.
        with tolerate_change(path):
            check_arrival(value, load(data, path), path)
        return data

    def load(data: Any, path: str) -> Any:
        try:
            return kind(**fields.load(data, path))
        except (TypeError, ValueError) as error:
            raise TypeMismatch(path, str(error)) from error

    return Codec(dump, load, fields.describe)


def _load_pairs(pairs: Any, path: str, load_key: Load, load_value: Load) -> dict[Any, Any]:
    loaded = {}
    for data, one in pairs:
        at = join_path(path, data)
        key = load_key(data, at)
        if key in loaded:
            raise TypeMismatch(at, "is the same key as an earlier one")
        loaded[key] = load_value(one, at)
    return loaded


def _as_hashable(load: Load) -> Load:
    """Adapts `load` for the item of a set or the key of a dict, where a list was once a tuple."""

    def freeze(value: Any) -> Any:
        if type(value) in (list, tuple):
            return tuple(map(freeze, value))
        if type(value) is dict:
            return frozendict({key: freeze(one) for key, one in value.items()})
        return frozenset(value) if isinstance(value, set) else value

    def load_hashable(data: Any, path: str) -> Any:
        value = freeze(load(data, path))
        try:
            hash(value)
        except TypeError:
            raise TypeMismatch(path, "cannot be in a set, or be a key") from None
        return value

    return load_hashable
