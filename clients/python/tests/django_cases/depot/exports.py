"""A task that the module `tasks` imports."""

from django.tasks import task


@task
def export():
    return "x" * 70_000
