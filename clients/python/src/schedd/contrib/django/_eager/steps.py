"""Stores the steps of a job in eager mode, where sleeps end and signals time out at once."""

import base64
import math

from schedd._wire import Json
from schedd.contrib.django._eager.records import Record

COMPLETED, FAILED, RETRYING = (f"STEP_STATE_{one}" for one in ("COMPLETED", "FAILED", "RETRYING"))


def save_step(record: Record, fields: Json) -> None:
    if fields.get("uncaught"):
        return
    name, failure = fields["name"], fields.get("failure")
    is_signal = "signalTimeout" in fields or "signalUntil" in fields
    kind = "STEP_KIND_SIGNAL" if is_signal else "STEP_KIND_SLEEP"
    step = record.steps.setdefault(name, {"name": name, "kind": kind})
    step["state"] = COMPLETED
    note_sequence(record, fields)
    if failure or "result" in fields:
        step.update(kind="STEP_KIND_RUN", attemptCount=step.get("attemptCount", 0) + 1)
        step.update(result=fields.get("result"), log=step.get("log", []) + fields["log"])
    if failure:
        step["state"] = FAILED if failure["permanent"] else RETRYING
        step.update(error=failure["message"], errorType=failure["errorType"])


def save_created_task(record: Record, name: str, created: Record, *, is_call: bool) -> None:
    """Stores an `enqueue` or a `call`, whose task has already ended."""
    kind = "STEP_KIND_CALL" if is_call else "STEP_KIND_ENQUEUE"
    step = {"name": name, "kind": kind, "state": COMPLETED, "taskId": created.task_id}
    if is_call and created.state == "FAILED":
        error = created.task["lastError"]
        # InvalidStep would make the called job's mistake that of its caller.
        error_type = error.get("errorType", "").replace("InvalidStep", "FAILED")
        step.update(state=FAILED, error=error["message"], errorType=error_type)
    elif is_call:
        step["result"] = base64.b64decode(created.task["result"]["data"]).decode(errors="replace")
    record.steps[name] = step


def note_sequence(record: Record, fields: Json) -> None:
    """A wait has no sequence number, because it ends after the pass that has begun it."""
    record.sequences[fields["name"]] = fields.get("sequence", math.inf)


def sort_steps(record: Record) -> None:
    """Puts the last pass's steps into the order of their answers, which a replay has to repeat."""
    for name in sorted(record.sequences, key=lambda name: record.sequences[name]):
        record.steps[name] = record.steps.pop(name)
    record.sequences.clear()


def count_ended_steps(record: Record) -> int:
    return sum(one["state"] != RETRYING for one in record.steps.values())


def fail_retrying_steps(record: Record) -> bool:
    """Fails the steps that have no retry left, and returns whether there were any (STEP-3)."""
    retrying = [one for one in record.steps.values() if one["state"] == RETRYING]
    for step in retrying:
        step["state"] = FAILED
    return bool(retrying)
