// The script of `import celery-script` in a real Django project with Celery. If this breaks, the
// script fails for users, or a schedule runs at other times than beat ran it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'node:test'
import { celeryScript } from '../../../cli/import/celery-script.ts'
import { importText } from '../../../cli/import/import-file.ts'
import { nextTimes } from '../../../cli/import/report.ts'
import { debianPackages } from '#test-cluster/rig/servers/debian-packages'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'

const project = {
  '__init__.py': '',
  'settings.py': `
SECRET_KEY, USE_TZ, TIME_ZONE = "test", True, "UTC"
INSTALLED_APPS = ["django_celery_beat", "shop"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.db"}}
CELERY_TIMEZONE, CELERY_TASK_TIME_LIMIT = "Europe/Berlin", 300
CELERY_TASK_SOFT_TIME_LIMIT, CELERY_BEAT_CRON_STARTING_DEADLINE = 60, 600
CELERY_TASK_ROUTES = {"shop.tasks.poll": {"queue": "feeds"}}`,
  'tasks.py': `
from celery import shared_task
@shared_task(bind=True, autoretry_for=(OSError,), time_limit=90)
def report(self, account, kind="short", *, day=None): pass
@shared_task
def poll(*urls): pass`,
  'celery.py': `
import datetime, os
from celery import Celery
from celery.schedules import crontab, solar
os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")
print("applications print as they start")
app = Celery("shop")
app.config_from_object("django.conf:settings", namespace="CELERY")
app.autodiscover_tasks()
report, poll = "shop.tasks.report", "shop.tasks.poll"
app.conf.beat_schedule = {
    "first-monday": {"task": report, "args": (2**53 + 1, "long"),
        "kwargs": {"day": datetime.date(2031, 1, 2)}, "options": {"expires": 600, "queue": "mail"},
        "schedule": crontab(30, 7, day_of_week="mon", day_of_month="1-7")},
    "wrapping": {"task": poll, "schedule": crontab("*/25", "22-1", day_of_week="fri-sun")},
    "timedelta": {"task": poll, "schedule": datetime.timedelta(minutes=5)},
    "unnamed": {"task": poll, "schedule": 30.0, "args": ["a"]},
    "dusk": {"task": poll, "schedule": solar("sunset", 52, 13)},
}
@app.on_after_finalize.connect
def add(sender, **_):
    sender.add_periodic_task(10, sender.signature(report, args=(1,)), name="added")
    sender.add_periodic_task(20, sender.signature(report, args=("hunter2",)))`,
}

/** Fills the tables, and prints when Celery itself would run each crontab. */
const prepare = `
import datetime, json, sys, django
from shop.celery import app
django.setup()
from django.core.management import call_command
call_command("migrate", verbosity=0)
from django_celery_beat.models import *
tokyo = CrontabSchedule.objects.create(minute="0", hour="9", day_of_month="13", day_of_week="5",
                                       timezone="Asia/Tokyo")
start = datetime.datetime(2031, 1, 1, tzinfo=datetime.timezone.utc)
task = "shop.tasks.report"
row = PeriodicTask.objects.create(name="tokyo", task=task, crontab=tokyo, args="[7]", enabled=False)
PeriodicTask.objects.create(name="once", task=task, kwargs='{"account": 8}', one_off=True,
    clocked=ClockedSchedule.objects.create(clocked_time=start + datetime.timedelta(days=9)))
import decimal, kombu.utils.json
typed = kombu.utils.json.dumps({"account": decimal.Decimal("1.10")})
PeriodicTask.objects.create(name="typed", task=task, crontab=tokyo, kwargs=typed)
PeriodicTask.objects.create(name="broken", task=task, crontab=tokyo, args="['acme']")
PeriodicTask.objects.create(name="wrapping", task=task, crontab=tokyo, enabled=False)
def times(schedule):
    last = start.astimezone(schedule.now().tzinfo)
    for _ in range(8):
        schedule.nowfun = lambda: last
        since, delta, _ = schedule.remaining_delta(last)
        wall = (since + delta).replace(tzinfo=None)
        last = last.tzinfo.localize(wall) if hasattr(last.tzinfo, "localize") else since + delta
        yield last.timestamp() * 1000
all = {name: app.conf.beat_schedule[name]["schedule"] for name in ("first-monday", "wrapping")}
all["tokyo"] = PeriodicTask.objects.get(name="tokyo").schedule
print(json.dumps({name: list(times(one)) for name, one in all.items()}))`

test('IMPORT-1: the entries of a real Celery keep their times, arguments and queues', async (t) => {
  const names = ['python3-celery', 'python3-django-celery-beat', 'python3-ephem']
  const debian = await orSkip(t, debianPackages(names))
  if (debian === undefined) return
  const cwd = mkdtempSync(join(tmpdir(), 'schedd-celery-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  mkdirSync(join(cwd, 'shop'))
  for (const [name, code] of Object.entries(project)) writeFileSync(join(cwd, 'shop', name), code)
  const env = { ...debian.env, PYTHONPATH: join(debian.root, 'usr/lib/python3/dist-packages') }
  const python = (input: string): string =>
    execFileSync(join(debian.root, 'usr/bin/python3'), ['-', 'shop'], {
      cwd,
      env,
      input,
    }).toString()
  const ofCelery = JSON.parse(python(prepare).trim().split('\n').at(-1) ?? '') as object
  const nowMs = Date.UTC(2031, 0, 1)
  const { entries, text } = importText('celery', python(celeryScript), {}, nowMs)
  const drafts = new Map(
    entries.flatMap((one) => (one.type === 'taken' ? [[one.origin, one.draft] as const] : [])),
  )
  assert.equal(Object.keys(ofCelery).length, 3)
  for (const [name, times] of Object.entries(ofCelery)) {
    assert.deepEqual(nextTimes(drafts.get(name)?.timing ?? assert.fail(text), nowMs + 1, 8), times)
  }
  assert.partialDeepStrictEqual(Object.fromEntries(drafts), {
    typed: { template: { payloadText: '{"account": "1.10"}' } },
    wrapping: {
      wasDisabled: true,
      template: { target: { worker: { handler: 'shop.tasks.poll' } } },
    },
    'first-monday': {
      schedule: { catchup: { window: '600s' } },
      template: {
        queue: 'mail',
        target: { worker: { handler: 'shop.tasks.report' } },
        payloadText: '{"account": 9007199254740993, "kind": "long", "day": "2031-01-02"}',
        startDeadline: '600s',
        attemptTimeout: '90s',
      },
    },
    timedelta: {
      timing: { interval: { everyMs: 300_000 } },
      template: { queue: 'feeds', attemptTimeout: '300s' },
    },
    added: { template: { queue: 'default', payloadText: '{"account": 1}' } },
    tokyo: { wasDisabled: true, template: { payloadText: '{"account": 7}' } },
    once: { timing: { atMs: Date.UTC(2031, 0, 10) }, schedule: { maxRuns: 1 } },
  })
  assert.match(text, /not imported: unnamed\n.*positional argument has no name/)
  assert.match(text, /not imported: dusk\n.*follows the sun/)
  assert.match(text, /not imported: broken\n.*Celery cannot read it/)
  assert.match(text, /soft_time_limit of 60s is not kept/)
  assert.match(text, /beat_scheduler is celery\.beat:PersistentScheduler/)
  assert.match(drafts.get('shop.tasks.report(…)')?.id ?? '', /^celery\.shop\.tasks\.report~\w{10}$/)
  assert.match(text, /not kept: autoretry_for\./)
})
