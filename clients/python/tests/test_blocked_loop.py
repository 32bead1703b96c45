"""If this breaks, a program that blocks its event loop gets errors for successful calls."""

import asyncio
import time
import unittest
from datetime import timedelta

from schedd import AsyncClient

TIMEOUT = timedelta(seconds=2)


class BlockedLoopTest(unittest.IsolatedAsyncioTestCase):
    async def test_an_answer_that_has_arrived_in_time_is_read_after_the_deadline(self) -> None:
        async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"\r\n\r\n")
            writer.write(b'HTTP/1.1 200 OK\r\ncontent-length: 23\r\n\r\n{"task":{"taskId":"a"}}')
            writer.close()
            time.sleep(TIMEOUT.total_seconds())  # noqa: ASYNC251

        async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
            endpoint = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with AsyncClient(endpoint, timeout=TIMEOUT) as client:
                self.assertEqual((await client.tasks.get("a")).task_id, "a")
