"""If this fails, a job that crashes, hangs or leaks under `--processes` harms other jobs.

SCHEDD_TESTING_BIN has to name the test cluster's program.
"""

import importlib.util
import os
import select
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from datetime import timedelta
from pathlib import Path

import process_jobs as jobs
from schedd import Handle, JobFailed, chain
from schedd.testing import TestCluster

WAIT = "60s"
WAIT_SECONDS = 60
WAIT_TIME = timedelta(seconds=WAIT_SECONDS)
COMMAND = [sys.executable, "-m", "schedd", "worker", "process_jobs"]
DEPLOYED_JOBS = """
import os, socket
from schedd import App

app = App("deployed")

@app.job(labels={"loaded": "once"})
def greet(name: str) -> str:
    return "name"

@app.job
def wait_for_test(port: int) -> str:
    with socket.create_connection(("127.0.0.1", port)) as connection:
        return connection.recv(100).decode()
"""
MANAGE_PY = """
import sys
from django.conf import settings
from django.core.management import execute_from_command_line

SCHEDD = {"NAME": "shop", "QUALIFIED_NAMES": True, "MIDDLEWARE": ["shop.jobs.note_parent"]}
APPS = ["schedd.contrib.django", "shop"]
settings.configure(INSTALLED_APPS=APPS, SCHEDD=SCHEDD, ROOT_URLCONF="shop.urls")
# As before Django 6, the backend for django.tasks cannot be imported.
sys.modules["schedd.contrib.django._task_run"] = None
execute_from_command_line(sys.argv)
"""
DJANGO_JOBS = """
import os

parents = []

def note_parent(run):
    parents.append(os.getppid())
    yield
"""
# This job is in a module that only the views import.
DJANGO_URLS = """
from schedd.contrib.django import app
from shop.jobs import parents

urlpatterns = []

@app.job
def find_parent() -> int:
    return parents[0]
"""


class ProcessesTest(unittest.TestCase):
    cluster: TestCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = TestCluster()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self) -> None:
        # Each test has a namespace, so that no task is leased to the worker of an earlier test.
        namespace = self._testMethodName.replace("_", "-")[:50].rstrip("-")
        body = {"namespace": {"namespace": namespace}}
        self.cluster.client.request("POST", "/v1/namespaces", body)
        jobs.app._connect({"endpoints": self.cluster.url, "namespace": namespace})
        self.addCleanup(jobs.app.client.close)
        self.env = {"SCHEDD_ENDPOINTS": self.cluster.url, "SCHEDD_NAMESPACE": namespace}
        self.env.update({key: one for key, one in os.environ.items() if key not in self.env})
        self.server = socket.create_server(("127.0.0.1", 0))
        self.server.settimeout(WAIT_SECONDS)
        self.addCleanup(self.server.close)
        self.port: int = self.server.getsockname()[1]

    def start(self, *command: str, log: int = subprocess.DEVNULL) -> subprocess.Popen[bytes]:
        here = Path(__file__).parent
        worker = subprocess.Popen(command, cwd=here, env=self.env, stderr=log)
        self.addCleanup(worker.wait)
        self.addCleanup(worker.kill)
        return worker

    def accept_job(self) -> socket.socket:
        connection, _ = self.server.accept()
        connection.settimeout(WAIT_SECONDS)
        self.addCleanup(connection.close)
        return connection

    def failure_of(self, handle: Handle[object]) -> JobFailed:
        with self.assertRaises(JobFailed) as raised:
            handle.result(WAIT)
        return raised.exception

    def test_each_step_has_the_whole_timeout_and_its_own_log(self) -> None:
        self.start(*COMMAND, "--processes", "1", "--kill-after", "200ms")
        handle = jobs.take_steps.enqueue()
        handle.result(WAIT)
        line_counts = sorted(len(one.log) for one in jobs.app.client.tasks.steps(handle.id))
        self.assertEqual(line_counts, [0] + [1] * 12)

    def test_a_crash_and_a_hang_cost_the_neighbour_nothing(self) -> None:
        self.start(*COMMAND, "--processes", "2", "--kill-after", "200ms")
        neighbour = jobs.wait_for_test.enqueue(self.port)
        to_neighbour = self.accept_job()

        crashed = jobs.crash.enqueue()
        failure = self.failure_of(crashed)
        self.assertRegex(f"{failure.error_type} {failure.message}", "ProcessCrashed .* SIGKILL")
        lines = [line.message for line in jobs.app.client.tasks.log(crashed.id)]
        self.assertEqual(lines, ["beginning crash"])
        failure = self.failure_of(jobs.crash.using(at_most_once=True).enqueue())
        self.assertEqual(failure.end_reason, "OUTCOME_UNKNOWN")

        hung = jobs.hang.using(timeout="1s").enqueue(self.port)
        # The connection ends only when the program that the job has started is dead too.
        self.assertEqual(self.accept_job().recv(1), b"")
        self.assertEqual(self.failure_of(hung).error_type, "ProcessKilled")
        (attempt,) = jobs.app.client.tasks.attempts(hung.id)
        self.assertEqual(attempt.outcome, "TIMED_OUT")

        jobs.find_pid.enqueue().result(WAIT)
        to_neighbour.sendall(b"unharmed")
        self.assertEqual(neighbour.result(WAIT), "unharmed")
        self.assertEqual(jobs.app.client.tasks.get(neighbour.id).attempt_count, 1)

    def test_only_a_job_that_ignores_its_abort_loses_its_process(self) -> None:
        self.start(*COMMAND, "--processes", "1", "--kill-after", "2s", "--lease-ttl", "5s")
        pid = jobs.find_pid.enqueue().result(WAIT)
        failure = self.failure_of(jobs.wait_forever.using(timeout="1s").enqueue())
        self.assertEqual(failure.error_type, "AttemptAborted")
        self.assertEqual(jobs.find_pid.enqueue().result(WAIT), pid)
        hung = jobs.hang.using(timeout="1h").enqueue(self.port)
        connection = self.accept_job()
        hung.cancel()
        self.assertEqual(connection.recv(1), b"")
        self.assertNotEqual(jobs.find_pid.enqueue().result(WAIT), pid)

    def test_a_job_that_never_began_does_not_pay_for_an_earlier_one(self) -> None:
        self.start(*COMMAND, "--processes", "1", "--kill-after", "200ms")
        tasks = jobs.app.client.tasks
        jobs.litter.enqueue(self.port).result(WAIT)
        to_litter = self.accept_job()
        innocent = jobs.find_pid.using(at_most_once=True).enqueue()
        tasks.wait(innocent.id, states=["RUNNING"], timeout=WAIT_TIME)
        to_litter.close()
        innocent.result(WAIT)

        jobs.litter.enqueue(self.port).result(WAIT)
        self.accept_job()
        jobs.find_pid.using(timeout="2s").enqueue().result(WAIT)

    def test_a_cancel_kills_a_job_that_has_lost_its_lease(self) -> None:
        self.start(*COMMAND, "--processes", "1", "--kill-after", "0s", "--lease-ttl", "5s")
        waiting = jobs.wait_for_test.using(timeout="1h").enqueue(self.port)
        connection = self.accept_job()
        # The test cluster lets no lease expire by itself, so we end it behind the worker's back.
        attempt = jobs.app.client.tasks.get(waiting.id).in_flight_attempt
        assert attempt is not None
        path = f"/v1/namespaces/{self.env['SCHEDD_NAMESPACE']}/tasks/{waiting.id}:snooze"
        body = {"report": {"leaseToken": str(attempt.lease_token)}, "snoozed": {"delay": "3600s"}}
        jobs.app.client.request("POST", path, body)
        # The job goes on while the worker hears that its lease is gone.
        self.assertEqual(select.select([connection], [], [], 3)[0], [])
        waiting.cancel()
        self.assertEqual(connection.recv(1), b"")

    def test_a_process_is_replaced_after_its_jobs_or_its_memory(self) -> None:
        self.start(*COMMAND, "--processes", "1", "--max-jobs", "3", "--max-memory", "150MB")
        sizes = [0, 0, 0, 0, 160_000_000, 0]
        pids = [jobs.find_pid.enqueue(size).result(WAIT) for size in sizes]
        self.assertEqual([pids.index(pid) for pid in pids], [0, 0, 0, 3, 3, 5])

    def start_deployed(self, source: str, *options: str) -> Path:
        """Starts a worker for jobs in a file that the test can change, and returns that file."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        path = Path(folder.name, "deployed.py")
        path.write_text(source)
        self.env["PYTHONPATH"] = os.pathsep.join([folder.name, self.env.get("PYTHONPATH", "")])
        command = [*COMMAND[:-1], "deployed", "--max-jobs", "1", *options]
        worker = self.start(*command, log=subprocess.PIPE)
        assert worker.stderr is not None
        self.log = worker.stderr
        self.addCleanup(self.log.close)
        # Reading the log would otherwise block for ever if the expected line never comes.
        watchdog = threading.Timer(WAIT_SECONDS, worker.kill)
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        return path

    def greet(self, **arguments: str) -> object:
        tasks = jobs.app.client.tasks
        result = tasks.wait(tasks.create(worker="greet", payload=arguments).task_id).result
        return result and result.decoded()

    def list_revisions(self) -> set[str]:
        client = jobs.app.client
        answer = client.request("GET", f"/v1/namespaces/{self.env['SCHEDD_NAMESPACE']}/workers")
        return {worker["labels"]["schedd/revision"] for worker in answer["workers"]}

    def test_a_deploy_restarts_the_worker_after_its_jobs(self) -> None:
        path = self.start_deployed(DEPLOYED_JOBS, "--processes", "2", "--stop-timeout", "0s")
        tasks, payload = jobs.app.client.tasks, {"port": self.port}
        waiting = [tasks.create(worker="wait_for_test", payload=payload) for _ in range(2)]
        to_first, to_second = self.accept_job(), self.accept_job()
        old = self.list_revisions()
        path.write_text(DEPLOYED_JOBS.replace("name", "full_name"))
        # The end of this job wears its process out, whose replacement finds the new code.
        to_first.sendall(b"finished")
        self.assertTrue(any(b"found newly deployed code" in line for line in self.log))
        later = tasks.create(worker="greet", payload={"full_name": "Ada"})
        to_second.sendall(b"finished")
        self.assertEqual(tasks.wait(later.task_id).state, "COMPLETED")
        self.assertTrue(self.list_revisions() - old)
        self.assertEqual([tasks.wait(one.task_id).attempt_count for one in waiting], [1, 1])

    def test_a_revision_that_differs_in_every_import_restarts_nothing(self) -> None:
        source = DEPLOYED_JOBS.replace('"once"', "str(os.getpid())")
        self.start_deployed(source, "--processes", "1")
        self.assertEqual([self.greet(name="Ada"), self.greet(name="Ada")], ["name", "name"])

    def test_batches_and_chains_work_in_processes(self) -> None:
        self.start(*COMMAND, "--processes", "1")
        handles = jobs.app.enqueue_many(jobs.count.prepare(item) for item in (1, 2, 3))
        self.assertEqual([handle.result(WAIT) for handle in handles], [3, 6, 9])
        self.assertGreater(chain(jobs.find_pid.prepare(), jobs.find_pid).enqueue().result(WAIT), 0)

    def test_a_stop_waits_for_jobs_and_gives_back_those_that_hang(self) -> None:
        options = ("--processes", "2", "--stop-timeout", "3s")
        worker = self.start(*COMMAND, *options, log=subprocess.PIPE)
        patient = jobs.wait_for_test.enqueue(self.port)
        to_patient = self.accept_job()
        hung = jobs.hang.enqueue(self.port)
        to_hung = self.accept_job()
        worker.terminate()
        to_patient.sendall(b"finished")
        log = worker.communicate(timeout=WAIT_SECONDS)[1].decode()
        self.assertEqual(worker.returncode, 0)
        self.assertIn(f"task {hung.id} was interrupted", log)
        self.assertEqual((patient.result(WAIT), to_hung.recv(1)), ("finished", b""))
        # The job allows one attempt, so this state shows that the stop has not used it up.
        self.assertIn(hung.state(), ("READY", "RETRYING"))

    def test_jobs_do_not_outlive_a_worker_that_is_killed(self) -> None:
        worker = self.start(*COMMAND, "--processes", "1")
        jobs.wait_for_test.enqueue(self.port)
        connection = self.accept_job()
        worker.kill()
        self.assertEqual(connection.recv(1), b"")

    def test_a_worker_that_cannot_work_says_why(self) -> None:
        self.env["BROKEN_IMPORT"] = "1"
        for options, message in {
            "--processes 1": "a job process exited with code 3 before it was ready",
            "--max-jobs 5": "--max-jobs: needs --processes",
            "--processes 1 --max-memory 500": "give a size such as",
            "--processes 1 -c 5": "--concurrency: does not apply",
            "--job-concurrency hang": "give NAME=N",
        }.items():
            command, here = [*COMMAND, *options.split()], Path(__file__).parent
            ended = subprocess.run(
                command, cwd=here, env=self.env, capture_output=True, timeout=WAIT_SECONDS
            )
            self.assertEqual(ended.returncode, 1)
            self.assertIn(message, ended.stderr.decode().splitlines()[-1])

    @unittest.skipUnless(importlib.util.find_spec("django"), "needs Django")
    def test_the_command_of_django_has_processes_too(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        project = Path(folder.name)
        (project / "shop").mkdir()
        (project / "shop/jobs.py").write_text(DJANGO_JOBS)
        (project / "shop/urls.py").write_text(DJANGO_URLS)
        (project / "manage.py").write_text(MANAGE_PY)
        manage = [sys.executable, str(project / "manage.py")]
        worker = self.start(*manage, "schedd_worker", "--processes", "1")
        tasks = jobs.app.client.tasks
        result = tasks.wait(tasks.create(worker="shop.urls.find_parent").task_id).result
        self.assertEqual(result and result.decoded(), worker.pid)
