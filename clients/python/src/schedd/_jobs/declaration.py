"""Builds the request that declares an application's jobs, queues and schedules.

The revision is a hash of all three. During a deploy, the server defers changes and removals until
no worker of another revision is left. This module sends nothing itself.
"""

import hashlib
import json
import logging
from collections.abc import Mapping, Sequence
from dataclasses import replace

from schedd._callbacks import get_logger
from schedd._errors import parse_status
from schedd._fields import QueueFields, ScheduleFields
from schedd._inputs import encode_queue, encode_schedule
from schedd._retries import Call, escape_id
from schedd._wire import Json, without_unset

logger = get_logger("schedd.app")


class Declaration:
    def __init__(
        self,
        name: str,
        queues: Mapping[str, QueueFields],
        schedules: Mapping[str, ScheduleFields],
        jobs: Sequence[Json],
    ) -> None:
        self._name = name
        resources: list[Json] = [
            *({"queue": {**encode_queue(queues[key]), "queueId": key}} for key in sorted(queues)),
            *(
                {"schedule": {**encode_schedule(schedules[key]), "scheduleId": key}}
                for key in sorted(schedules)
            ),
        ]
        self._resources = without_unset(resources)
        self._jobs = without_unset(sorted(jobs, key=lambda job: job["jobId"]))
        canonical = json.dumps([self._resources, self._jobs], sort_keys=True, separators=(",", ":"))
        self._revision = hashlib.sha256(canonical.encode()).hexdigest()[:16]
        self.labels = {"schedd/application": name, "schedd/revision": self._revision}
        self.labels["schedd/steps"] = "2"
        """The worker's labels, from which the server learns which revisions are still running."""
        self._logged: set[str] = set()

    def call(self, namespace: str) -> Call:
        """Builds the call. It is idempotent, so it is retried like a read."""
        application = escape_id("name", self._name, ":declare")
        path = f"/v1/namespaces/{escape_id('namespace', namespace)}/applications/{application}"
        fields = {"revision": self._revision, "resources": self._resources}
        return Call("POST", path, {**fields, "jobs": self._jobs})

    def read(self, answer: Json) -> None:
        """Logs the changes. Raises the first error, unless it concerns a deletion."""
        errors = []
        for change in answer.get("changes", ()):
            for warning in change.get("warnings", ()):
                self._log_once(logging.WARNING, f"{_format_resource(change)}: {warning}")
            if change.get("error"):
                error = parse_status(change["error"])
                message = f"{_format_resource(change)}: {error.message}"
                # A failed deletion, as of a queue that still has tasks, must not keep the workers
                # from starting.
                if _format_action(change) == "delete":
                    self._log_once(logging.WARNING, f"cannot remove {message}")
                else:
                    errors.append(replace(error, message=message))
            elif _format_action(change) != "none":
                logger.info(
                    "%s: %sd %s", self._name, _format_action(change), _format_resource(change)
                )
        for change in answer.get("deferred", ()):
            what = f"{_format_action(change)} {_format_resource(change)}"
            self._log_once(logging.INFO, f"waits for workers of other revisions to end, to {what}")
        for error in errors[1:]:
            logger.error("%s: %s", self._name, error)
        if errors:
            raise errors[0]

    def _log_once(self, level: int, text: str) -> None:
        if text not in self._logged:
            self._logged.add(text)
            logger.log(level, "%s: %s", self._name, text)


def _format_resource(change: Json) -> str:
    kind = str(change.get("kind", "")).removeprefix("RESOURCE_KIND_").lower()
    return f"{kind} {change.get('resourceId')}"


def _format_action(change: Json) -> str:
    return str(change.get("action", "NONE")).removeprefix("CHANGE_ACTION_").lower()
