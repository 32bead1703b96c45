"""Runs a pool's jobs in child processes, one job or batch in each at a time.

The worker keeps the leases and sends the reports. A job that crashes, hangs or holds the
interpreter's lock therefore affects no other job, and its failure is reported at once.

A task pays for the end of its process only if the process has accepted it, and is otherwise handed
back (PROCESS-5). An earlier job may have left a thread or a coroutine that crashes or blocks.

A job process is a new interpreter that runs the worker's own command line. It is not forked,
because a fork would share the database connections that the application opened while it was
imported, and would lack their pools' threads.

A replacement therefore loads whatever code has been deployed since. If that has another revision or
version, it gets no task, as the cluster would take its failures for those of the worker's code.
"""

import asyncio
import contextlib
import functools
import math
import os
import pickle
import signal
import socket
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import cast

from schedd._callbacks import get_logger
from schedd._errors import SchedulerError
from schedd._outcomes import AbortCause, AttemptAborted, Outcome, convert_error_to_outcome
from schedd._worker import process_messages as messages
from schedd._worker.attempt import RELEASED
from schedd._worker.batches import Batch, Collector
from schedd._worker.handlers import Handler, handler_name_of
from schedd._worker.process_messages import AttemptKey, key_of
from schedd._worker.task import WorkerTask
from schedd._worker.threads import HandlerThreads

# A process is killed if it takes longer than this to import the application, or to exit.
START_SECONDS_MAX = 300.0
EXIT_SECONDS_MAX = 5.0
RESTART_PAUSE_SECONDS = 2.0
# A stopping worker has already waited for its `stop_timeout`. It kills a job this soon after the
# abort, which leaves it time to report the attempt.
STOP_GRACE_SECONDS = 1.0
# The cluster holds back a retry for at most five minutes after a timeout. The process has to be
# dead by then, or the retry would run beside it.
KILL_AFTER_MAX = timedelta(minutes=4)

UNSTABLE_TEXT = (
    "the first job process has another revision than its worker, so this worker cannot notice a "
    "deploy: restart it if you have just deployed, or make the options of jobs equal in each import"
)

logger = get_logger("schedd.worker")


@dataclass(frozen=True)
class ProcessSettings:
    count: int
    command: Sequence[str]
    """The command line of a job process, which has to end up in `serve_worker`."""
    kill_after: timedelta
    """How long a job may go on after it was told to stop."""
    jobs_max: float = math.inf
    memory_bytes_max: float = math.inf
    code: str = ""
    """The revision and version of the application that the worker has loaded."""


class ProcessCrashed(Exception):
    """A job's process has ended while it was running the job."""


class ProcessKilled(Exception):
    """The worker has killed a job's process, because the job did not stop when it was told to."""


class ProcessPool:
    """Keeps a number of job processes running, and hands tasks to the idle ones."""

    def __init__(
        self, settings: ProcessSettings, count: int, handlers: Mapping[str, Handler]
    ) -> None:
        self._settings = settings
        self._count = count
        batch = next((one for one in handlers.values() if isinstance(one, Batch)), None)
        size, wait = (batch.size, batch.wait) if batch else (1, timedelta())
        self._size = size
        # A single task is treated as a batch of one.
        self.collector = Collector(Batch(self._run, size=size, wait=wait), HandlerThreads())
        self._processes: set[_Process] = set()
        self._keepers: list[asyncio.Task[None]] = []
        self.start_failure: str | None = None
        self._has_started = False
        self._compares_code = True
        self.is_outdated = False
        """Whether a process has found newly deployed code. None is started after that."""

    def start(self, on_change: Callable[[], None]) -> None:
        """Starts the processes. `on_change` is called if there may be more room, or new code."""
        self._on_change = on_change
        self._has_changed = asyncio.Event()
        self._keepers = [asyncio.ensure_future(self._keep_process()) for _ in range(self._count)]

    def announce_stop(self) -> None:
        for process in self._processes:
            process.announce_stop()

    async def close(self) -> None:
        """Lets the idle processes exit, and kills the others."""
        for keeper in self._keepers:
            keeper.cancel()
        await asyncio.gather(*self._keepers, return_exceptions=True)

    def count_room(self, attempt_count: int) -> int:
        """Returns how many more tasks could start at once.

        A process that is still importing the application does not count, because that time would
        be taken from a task's timeout.
        """
        idle = sum(one.is_idle for one in self._processes)
        running = sum(len(one.tasks) for one in self._processes)
        return idle * self._size - max(0, attempt_count - running)

    @property
    def is_broken(self) -> bool:
        return self.start_failure is not None and not any(one.is_ready for one in self._processes)

    def raise_if_never_started(self) -> None:
        if self.start_failure is not None and not self._has_started:
            raise SchedulerError("FAILED_PRECONDITION", self.start_failure)

    async def run_attempt(self, task: WorkerTask) -> Outcome:
        try:
            return cast(Outcome, await self.collector.run(task))
        except asyncio.CancelledError:
            if task._stop.cause is None:
                raise
            # The task was aborted before a process had it.
            return RELEASED

    async def _run(self, tasks: list[WorkerTask]) -> Sequence[Outcome]:
        # There is normally an idle process, unless it has died since the poll was sent.
        while (process := next((one for one in self._processes if one.is_idle), None)) is None:
            if self.is_outdated:
                return [RELEASED] * len(tasks)
            self._has_changed.clear()
            await self._has_changed.wait()
        outcomes = process.run(tasks)
        # An abort cancels this coroutine, but the attempt lasts until the process has answered.
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.shield(outcomes)
        return await asyncio.shield(outcomes)

    async def _keep_process(self) -> None:
        """Fills one place in the pool with one process after another."""
        while not self.is_outdated:
            process = _Process(self._settings, self._on_idle, self._accept_changed_code)
            self._processes.add(process)
            try:
                ending = await process.live()
            except OSError as error:
                ending = f"could not be created ({error})"
            finally:
                self._processes.remove(process)
            if not process.is_ready:
                self.start_failure = f"a job process {ending} before it was ready"
                logger.error("%s", self.start_failure)
                self._on_change()
                await asyncio.sleep(RESTART_PAUSE_SECONDS)
            elif not process.is_end_explained:
                logger.error("a job process %s", ending)
                # A thread of the start-up code may end each process as soon as it is ready.
                if process.job_count == 0:
                    await asyncio.sleep(RESTART_PAUSE_SECONDS)

    def _accept_changed_code(self) -> bool:
        """Returns whether a process may run jobs although its code is not the worker's."""
        # If the revision differs in every import, as with the present time in a schedule, the
        # worker would restart for ever.
        if self._compares_code and not self._has_started:
            self._compares_code = False
            logger.warning(UNSTABLE_TEXT)
        self.is_outdated = self._compares_code
        return not self.is_outdated

    def _on_idle(self) -> None:
        self._has_started, self.start_failure = True, None
        self._has_changed.set()
        self._on_change()


class _Process:
    """The worker's side of one job process."""

    def __init__(
        self,
        settings: ProcessSettings,
        on_idle: Callable[[], None],
        accept_changed_code: Callable[[], bool],
    ) -> None:
        self.is_ready = False
        self.is_end_explained = False
        """Whether the worker has asked the process to exit, or a task's error tells of its end."""
        self.job_count = 0
        self.tasks: dict[AttemptKey, WorkerTask] = {}
        self._settings = settings
        self._on_idle = on_idle
        self._accept_changed_code = accept_changed_code
        self._is_refused = False
        self._loop = asyncio.get_running_loop()
        self._outcomes: asyncio.Future[Sequence[Outcome]] | None = None
        self._deadlines: dict[AttemptKey, float] = {}
        self._kill_timer: asyncio.TimerHandle | None = None
        self._has_accepted = False
        self._is_ending = False
        self._was_killed = False

    @property
    def is_idle(self) -> bool:
        return self.is_ready and not self.tasks and not self._is_ending

    async def live(self) -> str:
        """Starts the process, and returns how it has ended. Cancelling this ends the process."""
        ours, theirs = socket.socketpair()
        with theirs:
            reader, self._writer = await asyncio.open_connection(sock=ours)
            try:
                # The process leads its own process group, so that a kill also reaches the programs
                # that its job has started, and Ctrl-C reaches only the worker.
                self._child = await asyncio.create_subprocess_exec(
                    *self._settings.command,
                    stdin=asyncio.subprocess.DEVNULL,
                    env={
                        **os.environ,
                        messages.SOCKET_VARIABLE: str(theirs.fileno()),
                        messages.CODE_VARIABLE: self._settings.code,
                    },
                    pass_fds=[theirs.fileno()],
                    start_new_session=True,
                )
            except BaseException:
                self._writer.close()
                raise
        self._kill_at(self._loop.time() + START_SECONDS_MAX)
        both = [asyncio.ensure_future(one) for one in (self._read(reader), self._wait_for_exit())]
        try:
            await asyncio.wait(both, return_when=asyncio.FIRST_COMPLETED)
        except asyncio.CancelledError:
            if self.is_idle:
                self._retire()
            elif not self._is_ending:
                self._kill()
            raise
        finally:
            self._is_ending = True
            # The process may have sent an outcome just before its end, so read all that it sent.
            await asyncio.wait(both, timeout=EXIT_SECONDS_MAX)
            self._kill_at(math.inf)
            both[0].cancel()
            self._writer.close()
            if self._child.returncode is None:
                self._kill()
            ending = _describe_exit(await self._child.wait())
            if self.tasks and self._has_accepted:
                self.is_end_explained = True
                self._finish([self._build_failure(task, ending) for task in self.tasks.values()])
            elif self.tasks:
                self._finish([RELEASED] * len(self.tasks))
                if self._was_killed:
                    ending = "was killed, because it was too busy with other work to begin its job"
        return ending

    def run(self, tasks: Sequence[WorkerTask]) -> asyncio.Future[Sequence[Outcome]]:
        self.tasks = {key_of(task): task for task in tasks}
        self._outcomes = self._loop.create_future()
        self.announce_stop()
        self._has_accepted = False
        run = messages.Run([task._assignment for task in tasks])
        self._writer.write(messages.pack(messages.Offer()) + messages.pack(run))
        self._deadlines = {key: self._compute_deadline(task) for key, task in self.tasks.items()}
        self._kill_at(max(self._deadlines.values()))
        for key, task in self.tasks.items():
            task._stop.listen(functools.partial(self._abort, key))
        return self._outcomes

    def announce_stop(self) -> None:
        """Tells the running job that the worker is stopping. `run` tells any later one."""
        if not self._is_ending and any(task.stopping.is_set() for task in self.tasks.values()):
            self._send_to_job(messages.Stopping())

    def _send_to_job(self, message: messages.Abort | messages.Stopping) -> None:
        if self._writer.is_closing():
            return
        self._writer.write(messages.pack(message))
        # If the process has just died, the write fails, and asyncio drops what it has not read yet.
        # That may include `Accepted`, and a task that has begun must never be handed back.
        self._has_accepted |= self._writer.is_closing()

    def _compute_deadline(self, task: WorkerTask) -> float:
        timeout = task.record.attempt_timeout or timedelta(days=1)
        return self._loop.time() + (timeout + self._settings.kill_after).total_seconds()

    def _renew_timeout(self, key: AttemptKey) -> None:
        task = self.tasks.get(key)
        if task is not None and task._stop.cause is None:
            task._renew_timeout()
            self._deadlines[key] = self._compute_deadline(task)
            self._kill_at(max(self._deadlines.values()))

    def _abort(self, key: AttemptKey, cause: AbortCause) -> None:
        if key not in self.tasks or self._is_ending:
            return
        self._send_to_job(messages.Abort(key, cause))
        # A lost lease is no reason to kill. The cluster may only be unreachable, and then still
        # accepts the job's success. The deadline that follows from the timeout remains.
        if cause != "LEASE_LOST":
            seconds = self._settings.kill_after.total_seconds()
            seconds = min(seconds, STOP_GRACE_SECONDS) if cause == "WORKER_STOPPED" else seconds
            self._deadlines[key] = min(self._deadlines[key], self._loop.time() + seconds)
            # A batch goes on as long as one of its tasks needs it.
            self._kill_at(max(self._deadlines.values()))

    async def _read(self, reader: asyncio.StreamReader) -> None:
        with contextlib.suppress(EOFError, OSError):
            while True:
                (length,) = messages.LENGTH.unpack(await reader.readexactly(messages.LENGTH.size))
                self._receive(pickle.loads(await reader.readexactly(length)))

    async def _wait_for_exit(self) -> None:
        await self._child.wait()
        # Programs that the job has left behind would go on working beside its retry.
        self._kill_group()

    def _receive(self, message: messages.ToWorker) -> None:
        if isinstance(message, messages.Accepted):
            self._has_accepted = True
        elif isinstance(message, messages.Logged):
            if message.key in self.tasks:
                self.tasks[message.key]._output.add_line(message.level, message.text)
        elif isinstance(message, messages.Progressed):
            if message.key in self.tasks:
                self.tasks[message.key]._output.set_progress(message.progress)
        elif isinstance(message, messages.Stepped):
            self._renew_timeout(message.key)
        elif isinstance(message, messages.Done):
            self.job_count += len(self.tasks)
            self._finish(message.outcomes)
            self._retire_if_worn(message.memory_bytes)
            self._on_idle()
        elif isinstance(message, messages.Changed):
            self._is_refused = not self._accept_changed_code()
        else:
            self.is_ready = True
            self._kill_at(math.inf)
            if self._is_refused:
                self._retire()
            self._on_idle()

    def _finish(self, outcomes: Sequence[Outcome]) -> None:
        assert self._outcomes is not None
        self._outcomes.set_result(outcomes)
        self.tasks = {}
        self._kill_at(math.inf)

    def _retire_if_worn(self, memory_bytes: int) -> None:
        if memory_bytes > self._settings.memory_bytes_max:
            text = "job process %d uses %d MiB, which is more than --max-memory: replacing it"
            logger.info(text, self._child.pid, memory_bytes >> 20)
            self._retire()
        elif self.job_count >= self._settings.jobs_max:
            self._retire()

    def _retire(self) -> None:
        self._is_ending = self.is_end_explained = True
        self._writer.write(messages.pack(messages.Exit()))
        self._kill_at(self._loop.time() + EXIT_SECONDS_MAX)

    def _kill_at(self, time: float) -> None:
        if self._kill_timer is not None:
            self._kill_timer.cancel()
        self._kill_timer = None if math.isinf(time) else self._loop.call_at(time, self._kill)

    def _kill(self) -> None:
        self._is_ending = self._was_killed = True
        self._kill_group()

    def _kill_group(self) -> None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self._child.pid, signal.SIGKILL)

    def _build_failure(self, task: WorkerTask, ending: str) -> Outcome:
        cause = task._stop.cause
        error: Exception = ProcessCrashed(f"the job's process {ending}")
        if self._was_killed and cause is not None:
            # After a lost lease, it is the timeout that gets the process killed.
            cause = "TIMED_OUT" if cause == "LEASE_LOST" else cause
            why = f"{AttemptAborted(cause)}, and the job did not stop"
            error = ProcessKilled(f"{why}, so its process was killed")
        elif task.record.delivery_guarantee == "AT_MOST_ONCE":
            # The work may have been done. Only an interruption ends such a task as OUTCOME_UNKNOWN.
            cause = cause or "WORKER_STOPPED"
        what = (task.attempt_number, task.task_id, handler_name_of(task), error)
        if cause == "WORKER_STOPPED" and task.record.delivery_guarantee != "AT_MOST_ONCE":
            text = 'attempt %d of task %s was interrupted in handler "%s", and does not count: %s'
            logger.warning(text, *what)
        else:
            logger.error('attempt %d of task %s failed in handler "%s": %s', *what)
        return convert_error_to_outcome(error, cause)


def _describe_exit(code: int) -> str:
    if code >= 0:
        return f"exited with code {code}"
    name = next((one.name for one in signal.Signals if one == -code), f"signal {-code}")
    return f"was ended by {name}" + (", perhaps for lack of memory" if name == "SIGKILL" else "")
