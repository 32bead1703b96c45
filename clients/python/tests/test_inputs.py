"""If this breaks, a mistake in a call changes a task's meaning instead of being refused."""

import copy
import os
import pickle
import random
import traceback
import unittest
import unittest.mock
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from typing import Any

from schedd import App, Client, SchedulerError, TlsFiles, Worker
from schedd._content import RESULT_BYTES_MAX, encode_result
from schedd._inputs import build_update_mask, encode_queue, encode_schedule
from schedd._wire import decode, encode
from schedd.models import DeadLetterPolicy, RateLimit, RetryPolicy, RetryRule, Schedule, Task

SEED = int(os.environ.get("SEED", "1"))


class RefusalTest(unittest.TestCase):
    def test_the_zeros_that_were_read_can_be_written_back(self) -> None:
        read = copy.deepcopy(decode(RateLimit, {"maxBurstSize": 3}))
        queue = encode_queue({"rate_limit": replace(read, max_concurrent_dispatches=2)})
        self.assertEqual(queue, {"rateLimit": {"maxBurstSize": 3, "maxConcurrentDispatches": 2}})
        self.assertIn("rateLimit.maxDispatchesPerSecond", build_update_mask(queue))
        schedule = decode(Schedule, {})
        self.assertEqual(encode_schedule({"max_runs": schedule.max_runs}), {"maxRuns": None})

    def test_each_mistake_names_its_field_before_anything_is_sent(self) -> None:
        # A call that got past its checks would fail with CLOSED.
        client: Any = Client("127.0.0.1:1")
        client.close()
        create = client.tasks.create
        naive = datetime(2030, 1, 1)  # noqa: DTZ001
        rule: Any = RetryRule
        mistakes: dict[str, Callable[[], object]] = {
            "dealy: is not a field; did you mean delay": lambda: create(worker="a", dealy=1),
            "delay: must be a timedelta": lambda: create(worker="a", delay=60),
            "at: has no time zone": lambda: create(worker="a", at=naive),
            "webhook: a task has one target": lambda: create(worker="a", webhook="http://b"),
            "payload: .*not JSON serializable": lambda: create(worker="a", payload={1, 2}),
            "payload: Out of range": lambda: create(worker="a", payload=float("nan")),
            "labels.team: must be str, not int": lambda: create(worker="a", labels={"team": 1}),
            "labels.team: is None": lambda: create(worker="a", labels={"team": None}),
            "retry: must be a RetryPolicy": lambda: create(retry={"max_attempts": 1}),
            r"retry.rules\[0\].action: .*one of RETRY": lambda: create(
                retry=RetryPolicy(rules=[rule(action="no")])
            ),
            "request: is larger": lambda: create(worker="a", payload=bytes(4 << 20)),
            "task_id: is ''": lambda: client.tasks.delete(""),
            "task_id: is '..'": lambda: client.tasks.delete(".."),
            "queues: must be a list": lambda: client.tasks.list(queues="mail"),
            "at: is None": lambda: client.tasks.update("a", at=None),
            "changes: give at least one": lambda: client.tasks.update("a"),
            "label_selector: is empty": lambda: client.dead_letters.purge(label_selector=None),
            "queues: is empty": lambda: client.dead_letters.redrive_all(queues=[]),
            "max_affected: must not be 0": lambda: client.dead_letters.purge(max_affected=0),
            "per_second: must not be 0": lambda: client.dead_letters.redrive_all(per_second=0),
            "retry.max_attempts: must not be 0": lambda: create(retry=RetryPolicy(max_attempts=0)),
            "max_runs: must not be 0": lambda: client.schedules.update("a", max_runs=0),
            "rate_limit.max_concurrent_dispatches: must not be 0": lambda: client.queues.update(
                "a", rate_limit=replace(RateLimit(5.0), max_concurrent_dispatches=0)
            ),
            "schedule_time: .*did you mean at": lambda: create(worker="a", schedule_time=naive),
            "task.delay: is not a field": lambda: client.schedules.create(task={"delay": 1}),
            "every: must be a timedelta": lambda: client.schedules.create(every=60),
            "timeout: must be a timedelta": lambda: client.with_options(timeout=5),
            "path: give a percent-encoded": lambda: client.request("GET", "/a b"),
            "endpoints: give the admin port": lambda: Client("127.0.0.1"),
            "endpoints: give at least one": lambda: Client([]),
            "tls.key: has no effect": lambda: Client("127.0.0.1:1", tls=TlsFiles(key="app.key")),
            "tls: .*none.pem.*: No such": lambda: Client(
                "a:1", tls=TlsFiles(certificate="none.pem")
            ),
            "endpoints: http:// contradicts tls": lambda: Client("http://127.0.0.1:1", tls=True),
            "handlers: give functions": lambda: Worker(client, {}),
            "concurrency: must be 1 to": lambda: Worker(client, {"a": print}, concurrency=0),
            "lease_ttl: .* 5 to": lambda: Worker(client, {"a": print}, lease_ttl=timedelta()),
        }
        for expected, mistake in mistakes.items():
            with (
                self.subTest(expected),
                self.assertRaisesRegex(SchedulerError, f"^INVALID_ARGUMENT: {expected}"),
            ):
                mistake()

    def test_the_environment_names_the_nodes_and_the_authority(self) -> None:
        def connect(endpoints: str, authority: str = "", **options: Any) -> list[Any]:
            variables = {"SCHEDD_ENDPOINTS": endpoints, "SCHEDD_AUTHORITY": authority}
            with unittest.mock.patch.dict(os.environ, variables):
                return App("test", **options).client._calls.settings.nodes._all

        nodes = connect(" http://127.0.0.1:1/, https://[::1]:2\n127.0.0.1:3,")
        self.assertEqual(
            nodes, [("127.0.0.1", 1, False), ("::1", 2, True), ("127.0.0.1", 3, False)]
        )
        self.assertEqual(connect("127.0.0.1:1", "missing", tls=False), [("127.0.0.1", 1, False)])
        for endpoints, authority, expected in [
            ("127.0.0.1:1", "missing", "missing: No such file"),
            ("127.0.0.1:1", __file__, ".*is not a PEM certificate"),
            ("http://127.0.0.1:1", __file__, ".*write https://"),
        ]:
            with self.assertRaisesRegex(SchedulerError, f"SCHEDD_AUTHORITY: {expected}"):
                connect(endpoints, authority)

    def test_no_message_shows_a_secret(self) -> None:
        secret = "hunter" + "2"
        for endpoint, key in (
            (f"http://a:{secret}@127.0.0.1:1", "k"),
            ("127.0.0.1:1", f"{secret}\r\na: b"),
        ):
            with self.assertRaises(SchedulerError) as raised:
                Client(endpoint, api_key=key)
            self.assertNotIn(
                secret, "".join(traceback.format_exception(None, raised.exception, None))
            )


class ValueTest(unittest.TestCase):
    def test_times_and_durations_survive_to_the_microsecond(self) -> None:
        chance = random.Random(SEED)
        for _ in range(500):
            span = timedelta(
                microseconds=chance.randrange(-(10**15), 10**15) // 10 ** chance.randrange(15)
            )
            zone = timezone(timedelta(minutes=chance.randrange(-720, 720)))
            task = Task(delay=span, schedule_time=datetime(2030, 1, 1, tzinfo=zone) + span)
            self.assertEqual(decode(Task, encode(Task, task, "task")), task, f"SEED={SEED}")

    def test_an_update_names_the_zero_values_that_were_given(self) -> None:
        policy = DeadLetterPolicy(disabled=False, max_count=500)
        for one in (policy, pickle.loads(pickle.dumps(policy))):
            mask = build_update_mask(encode_queue({"dead_letter_policy": one}))
            self.assertEqual(mask, "deadLetterPolicy.disabled,deadLetterPolicy.maxCount")
        self.assertEqual(RateLimit(None, 0, None), RateLimit())
        limits = {"rate_limit": RateLimit(None), "default_key_limit": RateLimit()}
        mask = build_update_mask(encode_queue(limits))
        self.assertEqual(mask, "rateLimit.maxDispatchesPerSecond,defaultKeyLimit")

    def test_a_policy_that_was_read_is_written_back_whole(self) -> None:
        read = decode(RateLimit, {"maxDispatchesPerSecond": 50})
        fields = ("maxDispatchesPerSecond", "maxBurstSize", "maxConcurrentDispatches")
        for one in (read, pickle.loads(pickle.dumps(read)), replace(read, max_burst_size=2)):
            mask = build_update_mask(encode_queue({"rate_limit": one}))
            self.assertCountEqual(mask.split(","), [f"rateLimit.{name}" for name in fields])

    def test_a_newer_server_is_understood(self) -> None:
        answer = {
            "state": "TASK_STATE_NEW",
            "other": 1,
            "endTime": "2030-01-01T00:00:00.123456789Z",
        }
        task = decode(Task, answer)
        self.assertEqual((task.state, task.end_time and task.end_time.microsecond), ("NEW", 123456))

    def test_no_result_is_a_failure(self) -> None:
        self.assertIn(b"left out", encode_result(object()).data)
        long = encode_result("a" + "ü" * RESULT_BYTES_MAX)
        self.assertEqual((len(long.data), long.truncated), (RESULT_BYTES_MAX - 1, True))

    def test_an_error_can_leave_a_process(self) -> None:
        error = SchedulerError("OUTCOME_UNKNOWN", "lost", "sameRequestId", request_id="a")
        self.assertEqual(vars(pickle.loads(pickle.dumps(error))), vars(error))
