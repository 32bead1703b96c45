"""The codec of values without an annotation.

JSON's own types are written as they are. Others, such as a UUID, are tagged with their type, or
they would arrive as a string. Only the types that this module names can come out of a payload.
"""

from collections.abc import Mapping
from typing import Any

from schedd._values.codec import Codec, TypeMismatch, add_tag, split_tag
from schedd._values.containers import build_collection_codec, build_mapping_codec
from schedd._values.scalars import CODECS_BY_TAG, check_number, dump_tagged


def _dump(value: Any, path: str) -> Any:
    if value is None or isinstance(value, (str, int)):
        return value
    if isinstance(value, float):
        return check_number(value, path)
    if isinstance(value, (list, tuple)):
        return _LIST.dump(value, path)
    if isinstance(value, Mapping):
        return _TAGGED["dict"].dump(value, path)
    if isinstance(value, (set, frozenset)):
        tag = "set" if isinstance(value, set) else "frozenset"
        return add_tag(tag, _TAGGED[tag].dump(value, path))
    tagged = dump_tagged(value, path)
    if tagged is None:
        annotate = "annotate it with its type, and import that outside TYPE_CHECKING"
        fix = "pass its primary key" if hasattr(value, "_meta") else annotate
        raise TypeMismatch(path, f"is {type(value).__name__}, which JSON lacks: {fix}")
    return tagged


def _load(data: Any, path: str) -> Any:
    if isinstance(data, list):
        return _LIST.load(data, path)
    if not isinstance(data, dict):
        return data
    tag = split_tag(data)[0]
    codec = _TAGGED.get("dict" if tag is None else tag)
    if codec is None:
        raise TypeMismatch(path, f"is tagged as {tag}, which this version of schedd does not know")
    return codec.load(data, path)


UNTYPED = Codec(_dump, _load, lambda _: {})

_LIST = build_collection_codec(list, UNTYPED)
_TAGGED = {
    **CODECS_BY_TAG,
    "dict": build_mapping_codec(UNTYPED, UNTYPED),
    "set": build_collection_codec(set, UNTYPED),
    "frozenset": build_collection_codec(frozenset, UNTYPED),
}
