"""A task that no worker imports at its start."""

from django.tasks import task


@task
async def double(number):
    return 2 * number
