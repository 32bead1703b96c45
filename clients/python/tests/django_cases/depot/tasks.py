"""Tasks that the worker finds by itself."""

import asyncio

from django.tasks import task

from depot.exports import export as export


@task(queue_name="echoes")
def echo(*args, **kwargs):
    return [args, kwargs]


@task
def query():
    return {"rows": [], "parse": print}


@task
async def hang():
    await asyncio.sleep(60)
