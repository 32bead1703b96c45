"""The worker. Its loop is written for asyncio, and the blocking worker runs it in a thread."""
