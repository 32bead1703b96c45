"""Answers Celery's names with ours, so that an error in ported code says what to write instead."""

from collections.abc import Callable, Mapping
from typing import NoReturn

from schedd._errors import invalid_argument

OPTIONS = {
    "acks_late": "leave it out, because a job whose worker dies always runs again",
    "autoretry_for": "write retry_on=(…)",
    "backend": "leave it out, because the cluster stores the results",
    "base": "use @app.middleware and @job.on_failure",
    "bind": "leave it out, drop the first parameter, and call current_task()",
    "broker": "write endpoints=…, or set SCHEDD_ENDPOINTS",
    "countdown": 'write job.using(delay="60s"), or give a timedelta',
    "default_retry_delay": 'write retry=Retry(after=["3m"], attempts=4)',
    "dont_autoretry_for": "write retry_on=lambda error: not isinstance(error, …)",
    "eta": "write job.using(at=…)",
    "expires": 'write start_deadline="10m"',
    "headers": "write metadata={…}",
    "ignore_result": "leave it out",
    "link": "write chain(first.prepare(…), second)",
    "link_error": "use @job.on_failure",
    "max_retries": (
        "write retry=Retry(attempts=max_retries + 1), "
        'or Retry(attempts=-1, max_age="366d") for no limit'
    ),
    "rate_limit": 'limit its queue, as in App(queues={"mail": {"rate_limit": {…}}})',
    "reject_on_worker_lost": "leave it out, because a job whose worker dies always runs again",
    "retry_backoff": 'write retry=Retry(min_backoff="1s")',
    "retry_backoff_max": 'write retry=Retry(max_backoff="10m")',
    "retry_jitter": "write retry=Retry(jitter=0.5)",
    "retry_kwargs": "write retry=Retry(attempts=…)",
    "routing_key": "write queue=…",
    "serializer": "leave it out, because arguments are always JSON",
    "soft_time_limit": 'write timeout="60s"',
    "task_routes": "write routes={…}",
    "time_limit": 'write timeout="60s", and run the worker with --processes',
    "timezone": "write time_zone=…",
    "track_started": "leave it out, because a running job is always RUNNING",
    "trail": "leave it out",
}

_RETRY = 'raise RetryAfter("60s"), with arguments={…} to change them'
_PROGRESS = "call current_task().report_progress(done=…, total=…)"
_CONFIGURE = "pass defaults=, routes= and time_zone= to App, or use Django's setting SCHEDD"

APP = {
    "AsyncResult": "write job.handle(id), or app.status(id) for a task of any job",
    "add_periodic_task": "write @app.job(cron=…), or job.schedule(id, when, …)",
    "autodiscover_tasks": "name the modules to schedd-worker; in Django they are found for you",
    "conf": _CONFIGURE,
    "config_from_object": _CONFIGURE,
    "control": "use app.client.tasks and app.client.queues",
    "on_after_configure": "give a job its schedule with @app.job(cron=…)",
    "on_after_finalize": "give a job its schedule with @app.job(cron=…)",
    "send_task": "declare the job with @app.declaration, and enqueue it",
    "task": "write @app.job",
}

JOB = {
    "AsyncResult": "write job.handle(id)",
    "apply": "call the job like a function",
    "apply_async": 'write job.using(delay="60s", queue=…).enqueue(…)',
    "apply_async_on_commit": "write job.using(…).enqueue(…), which waits for Django's commit",
    "delay": "write job.enqueue(…)",
    "delay_on_commit": "write job.enqueue(…), which waits for Django's commit",
    "request": "call current_task()",
    "retry": _RETRY,
    "s": "write job.prepare(…), or job.step(…) for a later step of a chain",
    "si": "write job.prepare(…)",
    "signature": "write job.using(…).prepare(…)",
    "update_state": _PROGRESS,
}

HANDLE = {
    "failed": 'write handle.state() == "FAILED"',
    "get": "write handle.result()",
    "info": "write next(handle.watch()).progress",
    "ready": "write next(handle.watch()).ended",
    "revoke": "write handle.cancel()",
    "status": "write handle.state()",
    "successful": 'write handle.state() == "COMPLETED"',
    "task_id": "write handle.id",
}

TASK = {
    "max_retries": "use last_attempt",
    "request": "use task_id, attempt_number (which starts at 1) and record.metadata",
    "retry": _RETRY,
    "update_state": _PROGRESS,
}


def refuse_celery_options(options: Mapping[str, object], prefix: str = "") -> None:
    for key in options if isinstance(options, Mapping) else ():
        if key in OPTIONS:
            raise invalid_argument(prefix + key, f"is Celery's option; {OPTIONS[key]}")


def build_getattr(fixes: Mapping[str, str]) -> Callable[[object, str], NoReturn]:
    """Builds a `__getattr__`. Hide it from type checkers, or they would accept every name."""

    def refuse(self: object, name: str) -> NoReturn:
        fix = f". That is Celery's name; {fixes[name]}" if name in fixes else ""
        raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}{fix}")

    return refuse
