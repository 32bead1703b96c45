"""Answers the requests that jobs and their handles make, in place of a cluster."""

import base64
import collections
import logging
import threading
from collections.abc import Callable, Sequence
from urllib.parse import unquote

from asgiref.sync import sync_to_async

from schedd import App, AsyncClient, Client, SchedulerError
from schedd._async.calls import AsyncCalls
from schedd._errors import invalid_argument
from schedd._retries import Call, Retries
from schedd._sync.calls import Calls
from schedd._wire import Json, without_unset
from schedd.contrib.django._eager.records import Members, Record
from schedd.contrib.django._eager.runs import Run
from schedd.contrib.django._eager.steps import note_sequence, save_created_task, save_step

# A development server runs for days, so older tasks are forgotten once they have ended.
TASKS_KEPT_MAX = 10_000

logger = logging.getLogger("schedd.app")


class EagerCluster:
    """`propagates` says whether a call raises the exception that has ended one of its jobs."""

    def __init__(self, app: App, propagates: Callable[[], bool]) -> None:
        self._app = app
        self._propagates = propagates
        self._lock = threading.Lock()
        self._records: collections.OrderedDict[str, Record] = collections.OrderedDict()
        self.client, self.async_client = _build_clients(self._answer)

    def _answer(self, call: Call) -> Json:
        # The path begins with /v1/namespaces/NAME/.
        path, fields = call.path.split("/", 4)[-1], without_unset(call.fields)
        route = (call.verb, path)
        if route == ("POST", "tasks"):
            return {"task": self._run([self._create(fields["task"])])[0].to_json()}
        if route == ("POST", "tasks:batchCreate"):
            records = self._run([self._create(task) for task in fields["tasks"]])
            return {"results": [{"taskId": one.task_id} for one in records]}
        if route == ("POST", "tasks:createGroup"):
            record = self._create(fields["task"])
            record.awaited = _build_members(fields.get("policy"))
            return self._add_children(record, {**fields, "seal": not fields["leaveOpen"]})
        if route == ("GET", "tasks") and fields["filter"].keys() - {"states"} == {"parentId"}:
            return self._list_children(fields["filter"])
        if route == ("GET", "schedules"):
            return {"schedules": []}
        if path.startswith("schedules/") and call.verb == "GET":
            raise SchedulerError("SCHEDULE_NOT_FOUND", "eager mode keeps no schedules")
        if path.startswith("schedules/") and call.verb in ("PATCH", "DELETE"):
            if call.verb == "PATCH":
                logger.warning("%s will not run, because eager mode has no clock", unquote(path))
            return {"schedule": {}}
        answer = self._answer_for_task(call.verb, path, fields)
        if answer is None:
            why = f"eager mode has no cluster to answer {call.verb} {path}: use a TestCluster"
            raise SchedulerError("FAILED_PRECONDITION", why)
        return answer

    def _answer_for_task(self, verb: str, path: str, fields: Json) -> Json | None:
        if not path.startswith("tasks/"):
            return None
        escaped, _, action = path.removeprefix("tasks/").replace(":", "/").partition("/")
        record = self._find(unquote(escaped))
        route = (verb, action)
        if route == ("GET", "") or (action in ("wait", "log") and record.has_ended):
            return {"task": record.to_json(), "ended": record.has_ended}
        if route == ("GET", "attempts"):
            return {"attempts": record.attempts[::-1]}
        if route == ("GET", "steps"):
            return {"steps": list(record.steps.values())}
        if route == ("POST", "saveStep"):
            save_step(record, fields)
            return {}
        if route == ("POST", "enqueueStep"):
            return self._enqueue_step(record, fields)
        if route == ("POST", "addChildren"):
            return self._add_children(record, fields)
        if route == ("POST", "listAwaited"):
            members = _select(record.awaited, fields.get("states"))
            named = (
                {"name": one.task["parent"]["name"], "handler": one.handler} for one in members
            )
            return {
                "tasks": [{**one.task, **more} for one, more in zip(members, named, strict=True)]
            }
        if route == ("PATCH", "") and record.state == "RUNNING":
            # This stores the arguments of RetryAfter.
            record.task.update(fields["task"])
            return {"task": record.to_json()}
        return None

    def _enqueue_step(self, record: Record, fields: Json) -> Json:
        created, is_call = self._create(fields["task"]), fields["awaitsResult"]
        run = Run(self._app, self._store)
        run.finish(created)
        save_created_task(record, fields["name"], created, is_call=is_call)
        note_sequence(record, fields)
        # A call's failure goes to the calling job. That of an enqueued job must not fail it.
        record.enqueued_errors += [] if is_call else run.errors
        return {"taskId": created.task_id}

    def _run(self, records: Sequence[Record]) -> Sequence[Record]:
        run = Run(self._app, self._store)
        for record in records:
            run.finish(record)
        if run.errors and self._propagates():
            raise run.errors[0]
        return records

    def _create(self, task: Json) -> Record:
        self._app._discover()
        name = task.get("target", {}).get("worker", {}).get("handler")
        job = self._app._jobs.get(name)
        if job is None or job._definition.run is None:
            what = f"the job {name}, which this project does not implement" if name else "this task"
            raise SchedulerError("FAILED_PRECONDITION", f"eager mode cannot run {what}")
        if task.get("dedupe", {}).get("onConflict") == "DEDUPE_CONFLICT_COLLECT":
            events = b"[" + base64.b64decode(task["payload"]) + b"]"
            task = {**task, "payload": base64.b64encode(events).decode()}
        return self._store(task)

    def _store(self, task: Json) -> Record:
        # A task replaces an earlier one with its id. That may be from another test, whose rollback
        # has freed the primary keys from which ids are made.
        record = Record(task)
        with self._lock:
            self._records.pop(record.task_id, None)
            self._records[record.task_id] = record
            while len(self._records) > TASKS_KEPT_MAX:
                task_id, oldest = self._records.popitem(last=False)
                if not oldest.has_ended:
                    self._records[task_id] = oldest
                    break
        return record

    def _find(self, task_id: str) -> Record:
        with self._lock:
            record = self._records.get(task_id)
        if record is None:
            raise SchedulerError("TASK_NOT_FOUND", f"there is no task {task_id}")
        return record

    def _add_children(self, parent: Record, fields: Json) -> Json:
        if "leaseToken" in fields:
            members = parent.started = parent.started or _build_members(fields.get("policy"))
        else:
            members = parent.awaited = parent.awaited or Members()
        known_count = len(members.by_name)
        for child in fields["children"]:
            if child["name"] not in members.by_name:
                members.by_name[child["name"]] = self._create_child(parent, members, child)
        # An inner group is complete before its parent is sealed, and runs as a part of that.
        if fields.get("seal") and "parent" not in parent.task:
            self._run([parent])
        return {
            "task": parent.to_json(),
            "childIds": [members.by_name[child["name"]].task_id for child in fields["children"]],
            "addedCount": len(members.by_name) - known_count,
        }

    def _create_child(self, parent: Record, siblings: Members, child: Json) -> Record:
        link = {"taskId": parent.task_id, "name": child["name"], "after": child.get("after", [])}
        for name in set(link["after"]) - siblings.by_name.keys():
            raise invalid_argument("children[].after", f'"{name}" is not an earlier member')
        record = self._create({**child["task"], "parent": link})
        if "group" in child:
            record.awaited = _build_members(child["group"])
        elif link["after"]:
            before = {name: siblings.by_name[name] for name in link["after"]}
            record.awaited = Members(before, -1 if child.get("runIfFailed") else 0)
        return record

    def _list_children(self, where: Json) -> Json:
        parent, states = self._find(where["parentId"]), where.get("states")
        members = [*_select(parent.awaited, states), *_select(parent.started, states)]
        own = (one for one in members if one.task["parent"]["taskId"] == parent.task_id)
        return {"tasks": [one.to_json() for one in own]}


def _build_members(policy: Json | None) -> Members:
    return Members(tolerated_failures=(policy or {}).get("toleratedFailures", 0))


def _select(members: Members | None, states: Sequence[str] | None) -> list[Record]:
    records = members.by_name.values() if members else ()
    return [one for one in records if not states or one.task["state"] in states]


def _build_clients(answer: Callable[[Call], Json]) -> tuple[Client, AsyncClient]:
    class EagerCalls(Calls):
        def call(self, call: Call, retries: Retries | None = None) -> Json:
            return answer(call)

    class AsyncEagerCalls(AsyncCalls):
        async def call(self, call: Call, retries: Retries | None = None) -> Json:
            return await sync_to_async(answer)(call)

    client, async_client = Client("eager.invalid:1"), AsyncClient("eager.invalid:1")
    calls, async_calls = client._calls, async_client._calls
    # A copy that `with_options` makes bypasses these classes, and must not connect anywhere.
    calls.transport.is_closed = async_calls.transport.is_closed = True
    client._bind_resources(EagerCalls(calls.settings, calls.transport))
    async_client._bind_resources(AsyncEagerCalls(async_calls.settings, async_calls.transport))
    return client, async_client
