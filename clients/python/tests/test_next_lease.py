"""If this breaks, a result asks for a task that cannot exist, or a backlog needs a poll per job."""

import asyncio
import json
import re
import unittest
from typing import Any

from schedd import AsyncClient, AsyncWorker, WorkerTask

Answer = asyncio.Future[dict[str, Any]]


def grant(task_id: str) -> dict[str, Any]:
    assignment = {"task": {"taskId": task_id}, "attempt": {"leaseToken": "1"}, "mayLeaseNext": True}
    return {"assignments": [assignment]}


class NextLeaseTest(unittest.IsolatedAsyncioTestCase):
    async def test_a_result_asks_for_the_next_task_only_in_a_backlog(self) -> None:
        polls: asyncio.Queue[Answer] = asyncio.Queue()
        reports: asyncio.Queue[dict[str, Any]] = asyncio.Queue()
        may_end = asyncio.Semaphore(0)

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            head = await reader.readuntil(b"\r\n\r\n")
            length = int(re.findall(rb"content-length: (\d+)", head)[0])
            request = json.loads(await reader.readexactly(length))
            answer: Answer = asyncio.get_running_loop().create_future()
            if b"tasks:lease" in head:
                polls.put_nowait(answer)
            else:
                reports.put_nowait(request)
                answer.set_result({})
            writer.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(await answer).encode())
            writer.close()

        async def handle(_: WorkerTask) -> None:
            await may_end.acquire()

        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            endpoint = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with AsyncClient(endpoint) as client:
                worker = AsyncWorker(client, {"*": handle}, concurrency=2)
                starting = asyncio.ensure_future(worker.start())
                poll, asks = await polls.get(), []
                # The first poll has room for two tasks, and the second for one.
                for task_id in ("a", "b"):
                    poll.set_result(grant(task_id))
                    poll = await polls.get()
                    may_end.release()
                    asks.append("next" in await reports.get())
                stopping = asyncio.ensure_future(worker.stop())
                poll.set_result({})
                await asyncio.gather(starting, stopping)
        self.assertEqual(asks, [False, True])
