"""An application's queues and schedules, as DeclareApplication takes them. No I/O."""

import hashlib
import json
import logging
from collections.abc import Mapping
from dataclasses import replace

from schedd._errors import error_of_status
from schedd._fields import QueueFields, ScheduleFields
from schedd._inputs import queue_json, schedule_json
from schedd._retries import Call, segment
from schedd._wire import Json, without_unset

logger = logging.getLogger("schedd.app")


class Declaration:
    def __init__(
        self, name: str, queues: Mapping[str, QueueFields], schedules: Mapping[str, ScheduleFields]
    ) -> None:
        self._name = name
        resources: list[Json] = [
            *({"queue": {**queue_json(queues[key]), "queueId": key}} for key in sorted(queues)),
            *(
                {"schedule": {**schedule_json(schedules[key]), "scheduleId": key}}
                for key in sorted(schedules)
            ),
        ]
        self._resources = without_unset(resources)
        canonical = json.dumps(self._resources, sort_keys=True, separators=(",", ":"))
        self._revision = hashlib.sha256(canonical.encode()).hexdigest()[:16]
        self.labels = {"schedd/application": name, "schedd/revision": self._revision}
        """By these the server knows whether workers of another revision are left."""
        self._logged: set[str] = set()

    def call(self, namespace: str) -> Call:
        """It is idempotent, and so is repeated like a read."""
        application = segment("name", self._name, ":declare")
        path = f"/v1/namespaces/{segment('namespace', namespace)}/applications/{application}"
        return Call("POST", path, {"revision": self._revision, "resources": self._resources})

    def read(self, answer: Json) -> None:
        """Logs what was done. Raises the first error of a resource that is to be written."""
        errors = []
        for change in answer.get("changes", ()):
            for warning in change.get("warnings", ()):
                self._log_once(logging.WARNING, f"{_resource_of(change)}: {warning}")
            if change.get("error"):
                error = error_of_status(change["error"])
                message = f"{_resource_of(change)}: {error.message}"
                # A queue that still has tasks must not keep the workers from starting.
                if _action_of(change) == "delete":
                    self._log_once(logging.WARNING, f"cannot remove {message}")
                else:
                    errors.append(replace(error, message=message))
            elif _action_of(change) != "none":
                logger.info("%s: %sd %s", self._name, _action_of(change), _resource_of(change))
        for change in answer.get("deferred", ()):
            what = f"{_action_of(change)} {_resource_of(change)}"
            self._log_once(logging.INFO, f"waits for workers of other revisions to end, to {what}")
        for error in errors[1:]:
            logger.error("%s: %s", self._name, error)
        if errors:
            raise errors[0]

    def _log_once(self, level: int, text: str) -> None:
        if text not in self._logged:
            self._logged.add(text)
            logger.log(level, "%s: %s", self._name, text)


def _resource_of(change: Json) -> str:
    kind = str(change.get("kind", "")).removeprefix("RESOURCE_KIND_").lower()
    return f"{kind} {change.get('resourceId')}"


def _action_of(change: Json) -> str:
    return str(change.get("action", "NONE")).removeprefix("CHANGE_ACTION_").lower()
