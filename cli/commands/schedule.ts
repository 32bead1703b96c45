// `schedctl schedule create|update|get|list|count`.

import { Option } from 'commander'
import type { MessageOutputs } from '#proto'
import { clearOption, addClearedPaths } from '../options/clear-option.ts'
import { command, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { assertChanges, flags } from '../options/request-options.ts'
import { lacksContentType } from '../options/kept-settings.ts'
import { parseListEdits, retryLostRaces } from '../options/list-edits.ts'
import { chooseNewIds } from '../options/new-id.ts'
import { Output } from '../output/output.ts'
import { announceUpdatedTasks } from '../options/schedule-counts.ts'
import {
  filterHelp,
  parseScheduleFilter,
  scheduleFilterOptions,
} from '../options/schedule-filter.ts'
import { scheduleCountKind, scheduleKind } from '../views/schedule-kinds.ts'
import {
  rethrowWithOptionNames,
  pathsOfOptions,
  hasTimes,
  keepStoredSettings,
  parseScheduleOptions,
  scheduleOptions,
} from '../options/schedule-options.ts'
import {
  completeTimes,
  needsStoredTimes,
  timesEditOptions,
  timesFields,
} from '../options/schedule-times-change.ts'
import { adoptZoneForUpdate, findSchedule } from '../options/schedule-zone.ts'
import type { Session } from '../session/session.ts'
import { assertTarget } from '../options/task-options.ts'
import { spanToMs } from '../input/times.ts'
import { parseOptionalName } from '../input/values.ts'
import { noteInFlight } from './task.ts'

const writeOptions = {
  ...flags.requestId,
  '--dry-run': 'only validate, and show the result with its defaults and next times',
}

const createOptions = {
  ...scheduleOptions,
  '--id <id>': 'schedule id (default: generated)',
  '--paused <reason>': 'create it paused, with this reason',
  '--allow-existing': 'succeed if an identical schedule has this id',
  ...writeOptions,
}

const updateOptions = {
  ...scheduleOptions,
  ...timesEditOptions,
  ...clearOption('end,jitter,exclude-cron'),
  '--pending-tasks': 'apply the new template to its waiting tasks too',
  '--allow-missing': 'create the schedule if it does not exist',
  ...flags.etag,
  ...writeOptions,
}

/** The options of an update that take times, as Commander names them. */
const timeOptionKeys = Object.keys(updateOptions)
  .filter((one) => one.endsWith(' <time>'))
  .map((one) => new Option(one).attributeName())

export const scheduleCommands = [
  command({
    usage: 'create',
    summary: 'create a schedule',
    options: createOptions,
    examples: [
      'schedule create --id a --cron "0 9 * * 1-5" --time-zone Europe/Berlin --url https://…',
      'schedule create --every 5m --overlap buffer-one --catchup all --url https://…',
      'schedule create --rrule "FREQ=MONTHLY;BYDAY=-1FR;BYHOUR=18;BYMINUTE=0" \\\n' +
        '    --calendar holidays=next-day --max-runs 12 --url https://…',
    ],
    run: create,
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a schedule',
    options: updateOptions,
    examples: [
      'schedule update report --cron "0 10 * * 1-5" --clear end',
      'schedule update report --add-exclude-time 2027-12-24 --end 2028-03-31',
    ],
    notes:
      '--cron, --every and --rrule replace the timing. If it has several kinds, give or clear each.',
    run: update,
  }),
  command({
    usage: 'get <id>',
    summary: 'show a schedule',
    async run({ call, show, namespace }, _, scheduleId) {
      const { schedule } = await call('GetSchedule', { namespace, scheduleId })
      await show(scheduleKind, schedule)
    },
  }),
  command({
    usage: 'list',
    summary: 'list schedules',
    options: {
      ...scheduleFilterOptions,
      ...flags.limit('500'),
      '--order-by <field>': 'id, created, updated, next-run or failing; append " desc" to reverse',
      '--full': 'include payloads, metadata and the next ten times',
      ...flags.allNamespaces,
    },
    notes: filterHelp,
    run: ({ list, namespace }, options) =>
      list(scheduleKind, 'ListSchedules', 'schedules', {
        namespace: options.allNamespaces ? '-' : namespace,
        filter: parseScheduleFilter(options) ?? null,
        orderBy: parseOrderBy(options.orderBy),
        view: options.full ? 'VIEW_FULL' : 'VIEW_BASIC',
      }),
  }),
  command({
    usage: 'count',
    summary: 'count schedules by state',
    options: scheduleFilterOptions,
    notes: filterHelp,
    async run({ call, out, checkNamespace, namespace }, options) {
      const request = { namespace, filter: parseScheduleFilter(options) ?? null }
      const { count, activeCount, pausedCount } = await call('CountSchedules', request)
      if (count === '0') await checkNamespace()
      const completed = Number(count) - Number(activeCount) - Number(pausedCount)
      const rows = [
        { state: 'SCHEDULE_STATE_ACTIVE', count: activeCount },
        { state: 'SCHEDULE_STATE_PAUSED', count: pausedCount },
        { state: 'SCHEDULE_STATE_COMPLETED', count: String(completed) },
        { state: 'ALL', count },
      ]
      await out.list(scheduleCountKind, [rows])
    },
  }),
]

async function create(session: Session, options: Options<typeof createOptions>): Promise<void> {
  const { call, show, done, out, namespace } = session
  const { schedule: given } = await parseScheduleOptions(options, { isNew: true })
  if (!hasTimes(given.spec)) {
    throw new UsageError(
      'a schedule needs times',
      'none of --cron, --every, --rrule and --time was given',
      'add for example --cron "0 9 * * 1-5" --time-zone Europe/Berlin, or --every 5m',
    )
  }
  assertTarget('a schedule', options)
  const { requestId, id: newId } = await chooseNewIds(options.requestId)
  const scheduleId = options.id ?? newId
  const { dryRun = false, allowExisting = false, paused: initialPauseReason = '' } = options
  // Omit a jitter whose maximum is zero or missing, so that the queue's jitter applies.
  const { seconds, nanos } = given.jitter?.max ?? {}
  if (!seconds && !nanos) given.jitter = null
  const wire = { ...given, namespace, scheduleId, initialPauseReason }
  const request = { schedule: wire, validateOnly: dryRun, allowExisting }
  const created = call('CreateSchedule', request, { requestId })
  const { schedule, existing } = await created.catch(rethrowWithOptionNames)
  const id = scheduleId || schedule?.scheduleId
  if (dryRun) {
    out.note(`schedule ${id} would be created (dry run)`)
    return await show(scheduleKind, schedule)
  }
  const outcome = `${existing ? 'already exists' : 'created'}${describeNextRun(out, schedule)}`
  await done(scheduleKind, schedule, `schedule/${id} ${outcome}`)
}

async function update(
  session: Session,
  options: Options<typeof updateOptions>,
  scheduleId: string,
): Promise<void> {
  const { call, show, done, out, namespace } = session
  const written = timeOptionKeys.flatMap((key): unknown => Reflect.get(options, key))
  await adoptZoneForUpdate(session, scheduleId, written)
  const { schedule: changes, paths: set } = await parseScheduleOptions(options)
  const edits = parseListEdits(timesFields, options)
  const named = [...new Set([...set, ...edits.map(({ path }) => path)])]
  const clearable = { of: 'a schedule', paths: pathsOfOptions }
  const paths = addClearedPaths(named, options.clear, clearable)
  assertChanges(paths, '--every 10m or --clear end')
  const times = {
    spec: changes.spec ?? {},
    paths,
    edits,
    isRepeat: options.requestId !== undefined,
  }
  const keepsSettings = paths.includes('callbacks') || lacksContentType(options)
  const readAndWrite = async () => {
    const mustRead = keepsSettings || needsStoredTimes(times)
    const stored = mustRead ? await findSchedule(session, scheduleId) : undefined
    const { spec, paths: mask } = completeTimes(times, stored)
    if (keepsSettings) keepStoredSettings(changes, stored, options)
    const readEtag = edits.length > 0 && options.etag === undefined ? stored?.etag : undefined
    const request = {
      schedule: { ...changes, spec, namespace, scheduleId, etag: options.etag ?? readEtag ?? '' },
      updateMask: { paths: mask },
      validateOnly: options.dryRun === true,
      updatePendingTasks: options.pendingTasks === true,
      allowMissing: options.allowMissing === true,
    }
    if (request.updatePendingTasks) await announceUpdatedTasks(session, scheduleId)
    // A repeated edit reads another etag, and the server refuses a request id that comes with other
    // content. The repeat can safely be a new request, because an edit is idempotent.
    const requestId = options.requestId && [options.requestId, readEtag].filter(Boolean).join('-')
    return await call('UpdateSchedule', request, { requestId })
  }
  const response = await retryLostRaces(options, readAndWrite).catch(rethrowWithOptionNames)
  const { schedule } = response
  if (options.dryRun) {
    out.note(`schedule ${scheduleId} would be changed (dry run)`)
    return await show(scheduleKind, schedule)
  }
  const nextRun = describeNextRun(out, schedule)
  const summary = `schedule/${scheduleId} changed: ${paths.join(', ')}${nextRun}`
  await done(scheduleKind, schedule, summary)
  noteInFlight(out, response, 'continues with the old definition')
}

export function describeNextRun(out: Output, schedule: MessageOutputs['Schedule'] | null): string {
  if (schedule?.state === 'SCHEDULE_STATE_PAUSED') return ', paused'
  if (schedule?.state === 'SCHEDULE_STATE_COMPLETED') return ', which has ended'
  if (!schedule?.nextRunTime) return ', with no next run yet'
  if (spanToMs(schedule.nextRunTime) <= Date.now()) return ', due now'
  return `, runs ${out.show.time(new Date(spanToMs(schedule.nextRunTime)).toISOString())}`
}

const orderNames: Readonly<Record<string, string>> = {
  ID: 'schedule_id',
  CREATED: 'create_time',
  UPDATED: 'update_time',
  NEXT_RUN: 'next_run_time',
  FAILING: 'failing_first',
}

function parseOrderBy(text: string | undefined): string {
  if (text === undefined) return ''
  const [field, ...direction] = text.trim().split(/\s+/)
  const name = parseOptionalName(field, '--order-by', [
    'ID',
    'CREATED',
    'UPDATED',
    'NEXT_RUN',
    'FAILING',
  ])
  return [orderNames[name ?? ''], ...direction].join(' ')
}
