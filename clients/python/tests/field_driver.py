"""Takes the steps of test-cluster/every-field through this client's typed calls.

Its arguments are the endpoint and the namespace; route.ts there describes the steps.
"""

import json
import sys
from typing import Any

from schedd import Client, models
from schedd._wire import decode, encode

KEYWORDS = {
    "schedule_time": "at",
    "retry_policy": "retry",
    "intervals": "every",
    "rrules": "rrule",
}


def keywords_of(model: Any) -> dict[str, Any]:
    """The arguments that stand for the fields that a model sets."""
    unset = vars(type(model)())
    given = {KEYWORDS.get(key, key): one for key, one in vars(model).items() if one != unset[key]}
    given.pop("namespace", None)
    if target := given.pop("target", None):
        worker = target.worker and target.worker.handler
        kinds = {"webhook": target.webhook, "message": target.queue, "worker": worker}
        given.update({key: one for key, one in kinds.items() if one})
    if spec := given.pop("spec", None):
        given.update(keywords_of(spec))
    if template := given.pop("task_template", None):
        given["task"] = keywords_of(template)
    return given


def take(client: Client, step: dict[str, Any]) -> object:
    shape, name = getattr(models, step["kind"]), step["kind"].lower()
    if step["op"] == "decode":
        return encode(shape, decode(shape, step["value"]), name)
    calls = getattr(client, f"{name}s")
    if step["op"] == "get":
        return encode(shape, calls.get(step["id"]), name)
    keywords = keywords_of(decode(shape, step["value"]))
    if step["op"] == "create":
        return getattr(calls.create(**keywords), f"{name}_id")
    calls.update(step["id"], **keywords)
    return None


def main() -> None:
    with Client(sys.argv[1], namespace=sys.argv[2]) as client:
        json.dump([take(client, step) for step in json.load(sys.stdin)], sys.stdout)


if __name__ == "__main__":
    main()
