"""The same worker for asyncio: python3 async_worker.py 127.0.0.1:7402 ..."""

import asyncio
import sys

from schedd import AsyncClient, AsyncWorker, WorkerTask


async def greet(task: WorkerTask) -> dict[str, str]:
    return {"greeting": f"hello {task.payload['name']}"}


async def count(task: WorkerTask) -> int:
    """Counts slowly. If the task is cancelled, the worker cancels this coroutine."""
    to: int = task.payload["to"]
    for number in range(1, to + 1):
        task.report_progress(f"{number} of {to}")
        await asyncio.sleep(0.1)
    return to


async def main() -> None:
    async with AsyncClient(sys.argv[1:]) as client:
        await AsyncWorker(client, {"greet": greet, "count": count}, concurrency=4).run()


asyncio.run(main())
