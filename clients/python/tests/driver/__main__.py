"""Reads commands from standard input, and runs them concurrently."""

import asyncio
import concurrent.futures
import contextlib
import json
import logging
import os
import sys
from typing import Literal

from driver import bad_days, connections, fields, jobs
from driver.protocol import Json, describe_error, write
from driver.sessions import Session, runs, verify

sessions: dict[str, Session] = {}
commands: dict[int, asyncio.Task[None]] = {}


async def execute(command: Json) -> Json | None:
    op, session = command["op"], command["session"]
    if "job" in command:
        return await asyncio.to_thread(jobs.run, command)
    if op == "connect":
        sessions[session] = Session(command)
    elif op in connections.OPERATIONS:
        await connections.run(command)
    elif op == "abort":
        commands[command["call"]].cancel()
    elif op == "finish":
        runs[command["run"]].set_result(command["outcome"])
    elif op == "verify":
        return verify(command)
    elif op == "takeStep":
        client = sessions[session].client
        return {"value": await asyncio.to_thread(fields.take_step, client, command["step"])}
    elif "databaseUrl" in command:
        # This module needs psycopg, which not every Python of the tests has.
        from driver import once

        return await once.run(sessions[session], command)
    else:
        return await sessions[session].ask(command)
    return None


async def answer(command: Json) -> None:
    try:
        write(id=command["id"], ok=await execute(command) or {})
    except asyncio.CancelledError as cancelled:
        # The client attaches its own error, which has the request id, as the cause.
        write(id=command["id"], error=describe_error(cancelled.__cause__ or cancelled))
    except Exception as error:
        write(id=command["id"], error=describe_error(error))


async def serve() -> Literal["ended", "work"]:
    """Runs commands until the input ends, or until the command `work` takes over the process."""
    # Each blocking call occupies a thread, and many sessions wait at the same time.
    asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(256))
    while line := await asyncio.to_thread(sys.stdin.readline):
        command = json.loads(line)
        if command["op"] == "work":
            return "work"
        commands[command["id"]] = asyncio.ensure_future(answer(command))
    for run in runs.values():
        with contextlib.suppress(concurrent.futures.InvalidStateError):
            run.set_result({"type": "return"})
    return "ended"


if "BAD_DAY" in os.environ:
    bad_days.run(os.environ["BAD_DAY"])
    sys.exit()
logging.getLogger("schedd").setLevel(logging.CRITICAL)
if asyncio.run(serve()) == "work":
    logging.getLogger("schedd").setLevel(logging.NOTSET)
    jobs.app.work()
