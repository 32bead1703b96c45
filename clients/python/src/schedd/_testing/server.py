"""Runs the program `schedd-testing`, which serves the clusters of tests."""

import contextlib
import json
import os
import shutil
import subprocess
import sysconfig
from collections.abc import Mapping


class TestServer:
    """One process for the clusters of many tests, since starting it takes more than a second.

    It starts when it is first used, and serves one `TestCluster` at a time.
    """

    __test__ = False

    def __init__(self) -> None:
        self._process: subprocess.Popen[str] | None = None
        self._is_busy = False

    def close(self) -> None:
        process, self._process = self._process, None
        if process is not None:
            # Closing the input fails if the program has ended without reading it.
            with contextlib.suppress(BrokenPipeError), process:
                process.terminate()

    def __enter__(self) -> TestServer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _open_cluster(self, options: Mapping[str, str]) -> str:
        """Replaces the previous cluster by an empty one, and returns its URL."""
        if self._is_busy:
            raise RuntimeError("this TestServer has a cluster already: close that one first")
        try:
            answer = json.loads(self._request_cluster(options))
        except BaseException:
            # After an interruption, the next test would read the answer to this request.
            self.close()
            raise
        if "error" in answer:
            raise RuntimeError(f"the test cluster has not started: {answer['error']}")
        self._is_busy = True
        return str(answer["url"])

    def _release_cluster(self) -> None:
        self._is_busy = False

    def _request_cluster(self, options: Mapping[str, str]) -> str:
        is_alive = self._process is not None and self._process.poll() is None
        process = self._process if self._process and is_alive else self._start()
        with contextlib.suppress(BrokenPipeError):
            print(json.dumps(options), file=process.stdin, flush=True)
        if line := process.stdout and process.stdout.readline():
            return line
        raise RuntimeError("schedd-testing has not started: see its standard error")

    def _start(self) -> subprocess.Popen[str]:
        self.close()
        pipe = subprocess.PIPE
        command = [_find_program(), "--stdin"]
        self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe, encoding="utf-8")
        return self._process


def _find_program() -> str:
    # The scripts of a virtual environment are not in the path unless it is activated.
    path = os.pathsep.join([sysconfig.get_path("scripts"), *os.get_exec_path()])
    program = os.environ.get("SCHEDD_TESTING_BIN") or shutil.which("schedd-testing", path=path)
    if program is None:
        fix = "pip install the wheel schedd_server, or set SCHEDD_TESTING_BIN"
        raise FileNotFoundError(f"the program schedd-testing is missing: {fix}")
    return program
