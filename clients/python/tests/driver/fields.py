"""Takes the steps of test-cluster/interfaces/every-field/route.ts through the typed calls."""

from typing import Any

from schedd import App, Client, models
from schedd._wire import decode, encode

KEYWORDS = {
    "schedule_time": "at",
    "retry_policy": "retry",
    "intervals": "every",
    "rrules": "rrule",
}


def to_keywords(model: Any) -> dict[str, Any]:
    """Converts the fields that are set in a model to the client's keyword arguments."""
    unset = vars(type(model)())
    given = {KEYWORDS.get(key, key): one for key, one in vars(model).items() if one != unset[key]}
    given.pop("namespace", None)
    if target := given.pop("target", None):
        worker = target.worker and target.worker.handler
        kinds = {"webhook": target.webhook, "message": target.queue, "worker": worker}
        given.update({key: one for key, one in kinds.items() if one})
    if spec := given.pop("spec", None):
        given.update(to_keywords(spec))
    if template := given.pop("task_template", None):
        given["task"] = to_keywords(template)
    return given


def to_job_options(model: Any) -> Any:
    options = to_keywords(model)
    if "attempt_timeout" in options:
        options["timeout"] = options.pop("attempt_timeout")
    if "delivery_guarantee" in options:
        options["at_most_once"] = options.pop("delivery_guarantee") == "AT_MOST_ONCE"
    if "if_exists" in options:
        options["if_exists"] = options["if_exists"].lower()
    if "every" in options:
        options["every"] = options["every"][0].every
    if "rrule" in options:
        options["rrule"] = options["rrule"][0]
    return options


def create_by_job(step: dict[str, Any]) -> object:
    definition = to_job_options(decode(models.Task, step["definition"]))
    job = App("every-field").job(name="sample", **definition)(lambda: None)
    options = to_job_options(decode(getattr(models, step["kind"]), step["value"]))
    if step["kind"] == "Task":
        return job.using(**options).enqueue().id
    schedule_id = options.pop("schedule_id")
    job.schedule(schedule_id, options)
    return schedule_id


def take_step(client: Client, step: dict[str, Any]) -> object:
    if step["op"] == "createByJob":
        return create_by_job(step)
    shape, name = getattr(models, step["kind"]), step["kind"].lower()
    if step["op"] == "decode":
        return encode(shape, decode(shape, step["value"]), name)
    calls = getattr(client, f"{name}s")
    if step["op"] == "get":
        return encode(shape, calls.get(step["id"]), name)
    keywords = to_keywords(decode(shape, step["value"]))
    if step["op"] == "create":
        return getattr(calls.create(**keywords), f"{name}_id")
    calls.update(step["id"], **keywords)
    return None
