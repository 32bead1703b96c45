// The Python program that prints a Celery application's schedule as JSON, for celery.ts. Celery
// itself expands the crontabs and routes the tasks, so nothing here has to read Python.

export const celeryScriptUsage =
  'schedctl import celery-script | python - APP > beat.json, where APP is as in "celery -A APP"'

export const celeryScript = `\
"""Prints the schedule of Celery beat for "schedctl import celery". It changes nothing."""
import contextlib, datetime, decimal, inspect, json, sys, uuid
from celery.app.utils import find_app
from celery.schedules import maybe_schedule
from kombu.utils.json import loads


def plain(value):
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, (decimal.Decimal, uuid.UUID)):
        return str(value)
    raise TypeError(f"{type(value).__name__} is not JSON")


def times(schedule):
    kind = type(schedule).__name__
    if kind in ("crontab", "TzAwareCrontab"):
        names = "minute hour day_of_month month_of_year day_of_week".split()
        zone = schedule.now().tzinfo
        zone = getattr(zone, "key", None) or getattr(zone, "zone", None) or str(zone)
        return {"crontab": [sorted(getattr(schedule, name)) for name in names], "zone": zone}
    if kind == "schedule":
        return {"seconds": schedule.seconds}
    return {"at": schedule.clocked_time} if kind == "clocked" else {"other": kind}


def payload(task, args, kwargs):
    names = [one.name for one in inspect.signature(task.run).parameters.values()
             if one.kind <= one.POSITIONAL_OR_KEYWORD] if task else []
    if len(args) > len(names):
        raise TypeError("a positional argument has no name in a task of this application")
    return json.dumps(dict(**dict(zip(names, args)), **kwargs), default=plain, allow_nan=False)


def describe(name, entry):
    task = app.tasks.get(entry["task"])
    args, kwargs = entry.get("args") or (), entry.get("kwargs") or {}
    if not isinstance(args, (list, tuple)) or not isinstance(kwargs, dict):
        raise TypeError("args must be a list, and kwargs a dict")
    own = "queue priority expires time_limit soft_time_limit rate_limit autoretry_for".split()
    options = {**{key: getattr(task, key, None) for key in own}, **(entry.get("options") or {})}
    for key in ("time_limit", "soft_time_limit"):
        options[key] = options[key] or app.conf.get("task_" + key)
    options = {key: value for key, value in options.items() if value not in (None, (), {})}
    route = app.amqp.router.route(dict(options), entry["task"], args, kwargs, task)
    queue = getattr(route.get("queue"), "name", None)
    about = {"name": name, "task": entry["task"], "options": options,
             "deadline": app.conf.get("beat_cron_starting_deadline"),
             "queue": None if queue == app.conf.task_default_queue else queue,
             "schedule": times(maybe_schedule(entry["schedule"], app=app))}
    try:
        return {**about, "payload": payload(task, args, kwargs)}
    except (TypeError, ValueError) as error:
        return {**about, "payloadError": str(error)}


def read_row(row):
    options = {"queue": row.queue, "priority": row.priority, "expires": row.expire_seconds,
               "exchange": row.exchange, "routing_key": row.routing_key,
               "headers": loads(row.headers or "{}")}
    # Beat stores a Decimal, a UUID or a date in a form that only kombu's loads turns back.
    return {"task": row.task, "schedule": row.schedule,
            "args": loads(row.args or "[]"), "kwargs": loads(row.kwargs or "{}"),
            "options": {key: value for key, value in options.items() if value not in (None, "")}}


def describe_state(row):
    scheduler = str(app.conf.beat_scheduler)
    is_read = "django" in scheduler or "Database" in scheduler
    return {"enabled": row.enabled, "oneOff": row.one_off, "start": row.start_time,
            "end": row.expires, "otherScheduler": None if is_read else scheduler}


def export(name, row):
    try:
        # When beat starts, it overwrites a row with the entry of that name, except for its state.
        entry = app.conf.beat_schedule.get(name) or read_row(row)
        return {**describe(name, entry), **(describe_state(row) if row else {})}
    except Exception as error:
        return {"name": name, "error": f"{type(error).__name__}: {error}"}


if len(sys.argv) != 2:
    sys.exit('name the application, as in "celery -A APP"')
with contextlib.redirect_stdout(sys.stderr):
    app = find_app(sys.argv[1])
    app.set_current()
    app.loader.import_default_modules()
    app.finalize()
    models = sys.modules.get("django_celery_beat.models")
    rows = {row.name: row for row in models.PeriodicTask.objects.order_by("name")} if models else {}
    beat = [export(name, rows.get(name)) for name in {**app.conf.beat_schedule, **rows}]
print(json.dumps({"beat": beat}, indent=1,
                 default=lambda one: one.isoformat() if hasattr(one, "isoformat") else str(one)))`
