"""The payload of a step of a chain, which says whose result is the step's input.

It is `result-of:` followed by JSON. It is deliberately not JSON itself, so that a worker that does
not know chains refuses the task instead of running it with a wrong input. All clients agree on it.
"""

import asyncio
import json
from collections.abc import Callable, Mapping
from typing import Any

from schedd._content import OMITTED_PREFIX
from schedd._jobs.signature import InvalidPayload, InvalidResult
from schedd._sync.client import Client
from schedd._wire import Json, decode
from schedd._worker.handlers import handler_name_of
from schedd._worker.options import FAILURE_SUFFIX
from schedd._worker.task import WorkerTask
from schedd.models import Task, TaskResult

CHAINED = "application/vnd.schedd.chained"
PREFIX = b"result-of:"


def encode_reference(member: str, into: str | None, bound: Mapping[str, Any]) -> bytes:
    """`into` is the parameter that gets the result, and `bound` has the JSON of the others."""
    reference = {"member": member, **({"into": into, "with": bound} if into else {})}
    return PREFIX + json.dumps(reference, separators=(",", ":")).encode()


def has_failed_waiting(task: Task) -> bool:
    return task.end_reason in ("DEPENDENCY_FAILED", "WAIT_TIMEOUT")


def parse_failed_task(callback: WorkerTask) -> Task:
    try:
        return decode(Task, json.loads(callback.record.payload)["task"])
    except (LookupError, TypeError, ValueError) as error:
        raise InvalidPayload("the payload is not a task's callback event") from error


async def fetch_input(get_client: Callable[[], Client], task: WorkerTask) -> None:
    """Sets the job's input on an attempt of a job or of its failure handler."""
    if not handler_name_of(task).endswith(FAILURE_SUFFIX):
        if task.record.content_type == CHAINED:
            reference = _parse_reference(task.record.payload)
            result = await asyncio.to_thread(_find_result, get_client(), task, reference)
            task._input = _build_payload(reference, _parse_result(result, reference["member"]))
        return
    failed = parse_failed_task(task)
    task._input = failed.payload
    if failed.content_type == CHAINED:
        task._input, task._has_input = b"", False
        try:
            reference = _parse_reference(failed.payload)
            task._input = _build_payload(reference, None)
            # If the step has started jobs, the callback lists those and not the step before it.
            # A step that has failed while it waited had no input, even if the step before it has
            # been redriven since.
            if failed.started is None and not has_failed_waiting(failed):
                result = await asyncio.to_thread(_find_result, get_client(), task, reference)
                value = _parse_result(result, reference["member"])
                task._input, task._has_input = _build_payload(reference, value), True
        except InvalidPayload, InvalidResult:
            # The failure handler is told all the same.
            pass


def _parse_reference(payload: bytes) -> Json:
    try:
        reference: Json = json.loads(payload.removeprefix(PREFIX))
        if isinstance(reference["member"], str) and isinstance(reference.get("with", {}), dict):
            return reference
    except LookupError, TypeError, ValueError:
        pass
    raise InvalidPayload("the payload does not name the previous step of its chain")


def _find_result(client: Client, task: WorkerTask, reference: Json) -> TaskResult:
    for one in client.groups.awaited(task, states=["COMPLETED"]):
        if one.name == reference["member"]:
            return one.result or TaskResult()
    raise InvalidResult(f'the previous step of the chain, "{reference["member"]}", has no result')


def _parse_result(result: TaskResult, member: str) -> object:
    try:
        if result.truncated:
            note = result.data.decode(errors="replace")
            raise ValueError(note if note.startswith(OMITTED_PREFIX) else "it exceeds 64 KiB")
        return json.loads(result.data) if result.data else None
    except (RecursionError, ValueError) as error:
        why = f'the result of the previous step, "{member}", cannot be read: {error}'
        raise InvalidResult(why) from None


def _build_payload(reference: Json, result: object) -> bytes:
    if "into" in reference:
        result = {**reference.get("with", {}), str(reference["into"]): result}
    return json.dumps(result).encode()
