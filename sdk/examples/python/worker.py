"""A worker in Python, made from the proto files alone: python3 worker.py 127.0.0.1:7400 ...

It keeps the rules of WorkerService: hello first, as many tasks as it gave credits for, leases trusted
from when a keepalive was SENT, the same name and the held leases at the next node.
"""

import itertools
import json
import queue
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import grpc
from google.protobuf.duration_pb2 import Duration
from sched.v1 import worker_service_pb2 as api
from sched.v1.worker_service_pb2_grpc import WorkerServiceStub

try:
    from opentelemetry import propagate, trace
except ImportError:  # tracing is optional
    trace = None

CAPACITY = 4
LEASE_SECONDS = 15
# google.rpc codes of a shard that is between two leaders, or has too much to do.
NOT_NOW = (4, 8, 14)


def greet(payload, stop):
    """`stop` is an event: long work looks at it, and gives up when it is set."""
    return {"greeting": f"hello {payload['name']}"}


HANDLERS = {"greet": greet}


@contextmanager
def span_of(task):
    """A span below the attempt's, in which the handler runs."""
    if trace is None:
        yield
        return
    given = task.trace_context
    with trace.get_tracer(__name__).start_as_current_span(
        f"process {task.queue}",
        context=propagate.extract({"traceparent": given.traceparent, "tracestate": given.tracestate}),
        kind=trace.SpanKind.CONSUMER,
        attributes={"schedd.task.id": task.task_id},
        record_exception=False,
        set_status_on_exception=False,
    ) as span:
        try:
            yield
        except Exception as error:  # the type only: a message may quote the payload
            span.set_attribute("error.type", type(error).__name__)
            span.set_status(trace.StatusCode.ERROR)
            raise


class Worker:
    def __init__(self):
        self.worker_id = f"python-{uuid.uuid4().hex[:8]}"
        self.pool = ThreadPoolExecutor(CAPACITY)
        self.lock = threading.Lock()
        self.running = {}  # (task id, token) -> the event that tells its handler to stop
        self.ended = {}  # (task id, token) -> a report that no node has taken yet
        self.sent = {}  # keepalive -> when
        self.trusted_until = 0.0
        self.outbox = queue.SimpleQueue()
        threading.Thread(target=self.keep_alive, daemon=True).start()

    def run(self, endpoints):
        for endpoint in itertools.cycle(endpoints):
            try:
                with grpc.insecure_channel(endpoint) as channel:
                    self.serve(WorkerServiceStub(channel))
            except grpc.RpcError as error:
                print(f"{endpoint}: {error.details()}", file=sys.stderr, flush=True)
            self.outbox.put(None)  # ends the stream of before
            time.sleep(0.2)

    def say(self, **message):
        self.outbox.put(api.PollTasksRequest(**message))

    def serve(self, workers):
        self.outbox = queue.SimpleQueue()
        self.sent = {0: time.monotonic()}
        with self.lock:
            held = [*self.running, *self.ended]
        self.say(
            hello=api.WorkerHello(
                worker_id=self.worker_id,
                queues=["default"],
                handlers=list(HANDLERS),
                capacity=CAPACITY,
                lease_ttl=Duration(seconds=LEASE_SECONDS),
                held_leases=[api.HeldLease(task_id=id, lease_token=token) for id, token in held],
            )
        )
        for message in workers.PollTasks(iter(self.outbox.get, None)):
            self.hear(message)

    def hear(self, message):
        kind = message.WhichOneof("message")
        if kind == "welcome":
            self.renewed(0, message.welcome.lease_ttl)
            for lost in message.welcome.lost_leases:
                self.stop(lost)
            with self.lock:
                reports, free = list(self.ended.values()), CAPACITY - len(self.running)
            for report in reports:
                self.say(report=report)
            if free > 0:
                self.say(credit=api.WorkerCredit(count=free))
            print(f"{self.worker_id} is ready", flush=True)
        elif kind == "assignment":
            key = (message.assignment.task.task_id, message.assignment.attempt.lease_token)
            with self.lock:
                self.running[key] = threading.Event()
            self.pool.submit(self.work, key, message.assignment.task)
        elif kind == "revocation":
            self.stop(message.revocation)
        elif kind == "keepalive_result":
            self.renewed(message.keepalive_result.sequence, message.keepalive_result.lease_ttl)
        elif kind == "report_result":
            self.answered(message.report_result)
        elif kind == "go_away":
            self.outbox.put(None)

    def work(self, key, task):
        report = api.WorkerReport(sequence=time.monotonic_ns())
        report.report.task_id, report.report.lease_token = key
        try:
            handler = HANDLERS[task.target.worker.handler]
            with span_of(task):
                result = handler(json.loads(task.payload), self.running[key])
            report.completed.data = json.dumps(result).encode()
        except Exception as error:  # whatever it is, the retry policy of the task decides
            report.failed.message = str(error)
            report.failed.error_type = type(error).__name__
        with self.lock:
            self.ended[key] = report
            del self.running[key]
        self.say(report=report)
        self.say(credit=api.WorkerCredit(count=1))

    def answered(self, result):
        with self.lock:
            for key, report in [*self.ended.items()]:
                if report.sequence != result.sequence:
                    continue
                if result.error.code in NOT_NOW:
                    threading.Timer(0.5, self.say, kwargs={"report": report}).start()
                else:  # taken, or refused because somebody else has the task
                    del self.ended[key]

    def stop(self, lease):
        with self.lock:
            event = self.running.get((lease.task_id, lease.lease_token))
        if event is not None:
            event.set()

    def renewed(self, sequence, ttl):
        """Good for `ttl` from when it was sent, less a tenth for handlers to stop in."""
        self.trusted_until = self.sent.get(sequence, 0) + ttl.ToTimedelta().total_seconds() * 0.9

    def keep_alive(self):
        for sequence in itertools.count(1):
            time.sleep(LEASE_SECONDS / 4)
            self.sent[sequence] = time.monotonic()
            self.say(keepalive=api.WorkerKeepalive(sequence=sequence))
            if time.monotonic() > self.trusted_until:
                with self.lock:
                    for event in self.running.values():
                        event.set()


if __name__ == "__main__":
    Worker().run(sys.argv[1:])
