"""The inside of a job process, which runs the tasks that its worker sends it, one run at a time.

It uses the same `run_attempt` as a worker without processes, so a job behaves the same in both.
Blocking jobs get the main thread, which some libraries need for `signal`. The event loop therefore
runs in a second thread.
"""

import asyncio
import contextlib
import faulthandler
import functools
import mmap
import os
import pickle
import signal
import socket
import sys
import threading
from collections.abc import Mapping

from schedd._callbacks import get_logger
from schedd._outcomes import Outcome
from schedd._results import Progress
from schedd._worker import process_messages as messages
from schedd._worker.attempt import RELEASED
from schedd._worker.handlers import Handler, Prepare, build_handlers, run_attempt
from schedd._worker.log_capture import LogCapture
from schedd._worker.output import (
    LINE_CHARACTERS_MAX,
    AttemptOutput,
    build_line,
    copy_to_running_step,
)
from schedd._worker.process_messages import AttemptKey, key_of
from schedd._worker.signals import on_stop_signals
from schedd._worker.task import WorkerTask

logger = get_logger("schedd.worker")


def is_job_process() -> bool:
    return messages.SOCKET_VARIABLE in os.environ


def serve_worker(handlers: Mapping[str, Handler], prepare: Prepare | None, code: str) -> None:
    """Runs tasks until the worker asks this process to exit. `code` identifies the application."""
    link = _Link(socket.socket(fileno=int(os.environ.pop(messages.SOCKET_VARIABLE))))
    if os.environ.pop(messages.CODE_VARIABLE, code) != code:
        link.send(messages.Changed())
    server = _Server(link, handlers, prepare)
    LogCapture().start()
    # After a segmentation fault, this prints where the job was.
    with contextlib.suppress(AttributeError, OSError, RuntimeError, ValueError):
        faulthandler.enable()
    # systemd signals every process of a service. Only the worker decides when a job has to stop.
    with on_stop_signals(lambda: None):
        loop = threading.Thread(target=server.run, name="schedd-process", daemon=True)
        server.handlers.threads.serve_in_this_thread(loop.start)


class _Link:
    """The socket to the worker. Any thread may send on it."""

    def __init__(self, connection: socket.socket) -> None:
        connection.set_inheritable(False)
        connection.setblocking(True)
        self.incoming = connection.makefile("rb")
        self._connection = connection
        self._lock = threading.RLock()
        self._pid = os.getpid()

    def send(self, message: messages.ToWorker) -> None:
        # A process that a job has forked stays silent, or its bytes would mix with ours.
        if os.getpid() == self._pid:
            with self._lock, contextlib.suppress(OSError):
                self._connection.sendall(messages.pack(message))


class _ForwardedOutput(AttemptOutput):
    """Sends each line to the worker at once, so that a crash loses none."""

    def __init__(self, link: _Link, key: AttemptKey) -> None:
        super().__init__()
        self._link, self._key = link, key

    def add_line(self, level: int, message: str) -> None:
        copy_to_running_step(build_line(level, message))
        self._link.send(messages.Logged(self._key, level, message[:LINE_CHARACTERS_MAX]))

    def set_progress(self, progress: Progress) -> None:
        super().set_progress(progress)
        self._link.send(messages.Progressed(self._key, self._progress or Progress()))


class _Server:
    def __init__(
        self, link: _Link, handlers: Mapping[str, Handler], prepare: Prepare | None
    ) -> None:
        self.handlers = build_handlers(handlers, prepare=prepare)
        self._link = link
        self._stopping = threading.Event()
        self._attempts: dict[AttemptKey, tuple[WorkerTask, asyncio.Task[Outcome]]] = {}

    def run(self) -> None:
        loop = asyncio.new_event_loop()
        asyncio.set_event_loop(loop)
        threading.Thread(target=self._read, args=(loop,), daemon=True).start()
        self._link.send(messages.Ready())
        try:
            loop.run_forever()
        except BaseException:
            # An asyncio task that a job has started ends the loop if it calls `sys.exit`.
            logger.exception("the event loop of a job process has ended")
        os._exit(1)

    def _read(self, loop: asyncio.AbstractEventLoop) -> None:
        """Runs in its own thread, to notice the worker's end even if a job blocks the loop."""
        incoming = self._link.incoming
        with contextlib.suppress(Exception):
            while True:
                (length,) = messages.LENGTH.unpack(incoming.read(messages.LENGTH.size))
                message = pickle.loads(incoming.read(length))
                if isinstance(message, messages.Exit):
                    self.handlers.threads.close()
                    return
                if isinstance(message, messages.Stopping):
                    self._stopping.set()
                    continue
                if isinstance(message, messages.Offer):
                    # The loop answers, since an earlier job may have left something that blocks it.
                    loop.call_soon_threadsafe(self._link.send, messages.Accepted())
                    continue
                receive = self._start if isinstance(message, messages.Run) else self._abort
                loop.call_soon_threadsafe(receive, message)
        # Tasks that cannot be read have to pay, or they would end one process after another.
        self._link.send(messages.Accepted())
        # Otherwise the worker has died. Its tasks go to other workers, and must not go on here.
        os.killpg(0, signal.SIGKILL)

    def _start(self, run: messages.Run) -> None:
        self._attempts = {}
        for assignment in run.assignments:
            key = (assignment.task.task_id, assignment.attempt.lease_token)
            task = WorkerTask(assignment, _ForwardedOutput(self._link, key), self._stopping)
            task._renew_timeout = functools.partial(self._link.send, messages.Stepped(key))
            handling = asyncio.ensure_future(run_attempt(self.handlers, task))
            self._attempts[key_of(task)] = (task, handling)
        # The worker has collected this batch already. These callbacks run after the attempts above
        # have joined their collector.
        asyncio.get_running_loop().call_soon(self.handlers.flush)
        ended = asyncio.gather(*(one for _, one in self._attempts.values()), return_exceptions=True)
        ended.add_done_callback(self._report)

    def _abort(self, abort: messages.Abort) -> None:
        task, handling = self._attempts.get(abort.key, (None, None))
        # A second abort must not interrupt the cleanup that the first has begun.
        if task is not None and task._stop.cause is None and handling and not handling.done():
            task._stop.set(abort.cause)
            handling.cancel()

    def _report(self, _: object) -> None:
        attempts, self._attempts = self._attempts.values(), {}
        # A later job may get this process killed, which would lose the buffered output.
        for stream in (sys.stdout, sys.stderr):
            with contextlib.suppress(Exception):
                stream.flush()
        # An attempt that was cancelled before its first step has never called its handler.
        outcomes = [RELEASED if one.cancelled() else one.result() for _, one in attempts]
        self._link.send(messages.Done(outcomes, _measure_memory()))


def _measure_memory() -> int:
    """Returns the resident memory in bytes. Without /proc, as on macOS, it returns the peak."""
    with contextlib.suppress(OSError), open("/proc/self/statm", "rb", buffering=0) as file:
        return int(file.read().split()[1]) * mmap.PAGESIZE
    import resource  # Windows has no such module, and imports this file too.

    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else peak * 1024
