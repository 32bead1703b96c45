"""Tests that the worker's command prints each log line once, whatever handlers a program has."""

import os
import subprocess
import sys
import unittest

PROGRAM = """
import logging, logging.handlers, os, sys
from schedd._jobs.console_log import log_to_console

def add(name, handler, level=0):
    handler.setLevel(level)
    logging.getLogger(name).addHandler(handler)
    return handler

def add_prefix(record):
    record.msg = "<prefix>" + record.msg
    return True

def keep_only_path(record):
    record.request = record.request["path"]
    return True

add("console", logging.StreamHandler(sys.stdout))
add("device", logging.StreamHandler(open(os.dup(2), "w")))
add("file", logging.FileHandler(os.devnull))
add("null", logging.NullHandler())
add("strict", logging.StreamHandler(), logging.ERROR)
add("filtered", logging.StreamHandler()).addFilter(lambda _: False)
add("prefixed", logging.StreamHandler()).addFilter(add_prefix)
add("web", logging.StreamHandler()).addFilter(keep_only_path)
log_to_console()
# Like the attempt's log, this handler comes after the worker's own.
stored = add("", logging.handlers.BufferingHandler(100))
for name in sys.argv[1:]:
    logging.getLogger(name).info("<%s>", name)
logging.getLogger("web").info("<web>", extra={"request": {"path": "/"}})
logging.getLogger("plain").debug("<debug>")
logging.getLogger("prefixed").info("text")
assert stored.buffer[-1].msg == "<prefix>text", stored.buffer[-1].msg
"""


class ConsoleLogTest(unittest.TestCase):
    def test_each_line_is_printed_once(self) -> None:
        names = ["console.child", "device", "file", "null", "strict", "filtered", "plain"]
        printed = subprocess.check_output(
            [sys.executable, "-c", PROGRAM, *names],
            stderr=subprocess.STDOUT,
            env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
            text=True,
        )
        counts = {name: printed.count(f"<{name}>") for name in [*names, "web", "debug"]}
        self.assertEqual(counts, {**dict.fromkeys(names, 1), "web": 1, "debug": 0})
