// `schedctl schedule pause|resume|delete`, by id or by filter, and `trigger|backfill`.

import type { OverlapPolicy } from '#proto'
import { fieldAt } from '#proto/fields'
import { announce, parseBulkOptions, bulkOptions } from '../options/bulk.ts'
import { parseCountLimit, parseOperationRate } from '../options/limits.ts'
import { adoptScheduleZone } from '../options/schedule-zone.ts'
import { command, type Options, repeatable } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { flags, parseOverrides, parsePauseEnd } from '../options/request-options.ts'
import { enumName, taskKind } from '../views/task-kinds.ts'
import { followOperation } from '../session/operation-wait.ts'
import { parsePairs } from '../input/name-value-pairs.ts'
import { announceBackfill, announceCancelledTasks } from '../options/schedule-counts.ts'
import { filterHelp, type ScheduleFilter, parseScheduleFilter } from '../options/schedule-filter.ts'
import { scheduleKind } from '../views/schedule-kinds.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalTimestamp } from '../input/times.ts'
import {
  parseOptionalInteger,
  kebabCase,
  parseOptionalName,
  withoutUndefined,
} from '../input/values.ts'
import { describeNextRun } from './schedule.ts'
import { noteInFlight } from './task.ts'
import { shortenSchedulePause } from './second-pause.ts'

const selectOptions = {
  '--filter <field=value>': repeatable('select by a field, in a bulk operation'),
  '--all': 'select all schedules of the namespace, in a bulk operation',
  ...bulkOptions,
  ...flags.etag,
}

type SelectOptions = Options<typeof selectOptions>

const overlapNames = fieldAt('Schedule', 'overlapPolicy').values ?? []

const runOptions = {
  '--overlap <policy>': `override the overlap policy: ${overlapNames.map(kebabCase).join(', ')}`,
  ...flags.overrides,
  '--queue <queue>': 'override the queue',
  '--priority <0-9>': 'override the priority',
  '--metadata <key=value>': repeatable('add metadata'),
  ...flags.requestId,
}

const exampleRange = '--from 2027-01-01T00:00:00Z --until 2027-02-01T00:00:00Z'

export const scheduleControlCommands = [
  command({
    usage: 'pause [ids...]',
    summary: 'pause schedules; their occurrences are SKIPPED',
    options: { ...selectOptions, ...flags.pauseEnd },
    examples: [
      'schedule pause report --reason "down" --for 10m',
      'schedule pause --filter queue=mail --dry-run',
    ],
    notes: filterHelp,
    async run(session, options, ids) {
      const { call, write, done, namespace } = session
      const filter = parseSelection(ids, options)
      const { until, suffix } = parsePauseEnd(options)
      const { reason = '', etag = '' } = options
      if (filter !== undefined) {
        const request = { ...(await prepareBulk(session, filter, options, 'pauses')), until }
        const begun = await call('BulkPauseSchedules', request)
        if (until !== null) session.out.note(longerPausesStay)
        return await followOperation(session, begun, options)
      }
      if (options.dryRun) return await preview(session, ids, 'paused')
      for (const scheduleId of ids) {
        const request = { namespace, scheduleId, reason, until, etag }
        if (etag === '') await shortenSchedulePause(session, request)
        const { schedule, warnings } = await write('PauseSchedule', request)
        const end = suffix(warnings)
        const summary = `schedule/${scheduleId} paused${end}; runs in progress continue`
        await done(scheduleKind, schedule, summary)
      }
    },
  }),
  command({
    usage: 'resume [ids...]',
    summary: 'resume paused schedules',
    options: { ...selectOptions, '--catch-up': 'apply the catch-up policy to the paused period' },
    examples: [
      'schedule resume report --catch-up --dry-run',
      'schedule resume --filter queue=mail --rate 10',
    ],
    notes: filterHelp,
    async run(session, options, ids) {
      const { call, write, done, out, namespace } = session
      const filter = parseSelection(ids, options)
      const { catchUp = false, etag = '', dryRun = false } = options
      if (filter !== undefined) {
        const request = { ...(await prepareBulk(session, filter, options, 'resumes')), catchUp }
        return await followOperation(session, await call('BulkResumeSchedules', request), options)
      }
      for (const scheduleId of ids) {
        const request = { namespace, scheduleId, catchUp, validateOnly: dryRun, etag }
        const { schedule, releasedCount } = await write('ResumeSchedule', request)
        const released = releasedCount === 1 ? 'one occurrence' : `${releasedCount} occurrences`
        const outcome = dryRun
          ? `would be resumed (dry run); ${released} would run`
          : `resumed${describeNextRun(out, schedule)}; ${released} will run`
        await done(scheduleKind, schedule, `schedule/${scheduleId} ${outcome} as a result`)
        out.note(catchUp ? skippedByPolicy : skippedByPause)
      }
    },
  }),
  command({
    usage: 'delete [ids...]',
    summary: 'delete schedules; their tasks remain',
    options: {
      ...selectOptions,
      '--cancel-tasks': 'cancel its unfinished and failed runs',
      ...flags.ifExists,
    },
    examples: ['schedule delete report', 'schedule delete --filter state=completed --wait'],
    notes: filterHelp,
    async run(session, options, ids) {
      const { call, write, out, namespace } = session
      const filter = parseSelection(ids, options)
      const { cancelTasks = false, ifExists: allowMissing = false, etag = '' } = options
      if (filter !== undefined) {
        const request = { ...(await prepareBulk(session, filter, options, 'deletes')), cancelTasks }
        if (cancelTasks) await announceCancelledTasks(session, filter)
        return await followOperation(session, await call('BulkDeleteSchedules', request), options)
      }
      if (cancelTasks) await announceCancelledTasks(session, ids)
      if (options.dryRun) return await preview(session, ids, 'deleted')
      for (const scheduleId of ids) {
        const request = { namespace, scheduleId, cancelTasks, allowMissing, etag }
        const response = await write('DeleteSchedule', request)
        const cancelled = cancelTasks ? `; ${response.cancelledCount} tasks cancelled` : ''
        out.line(`schedule/${scheduleId} deleted${cancelled}`)
        noteInFlight(out, response, 'is being aborted')
        for (const id of response.runningTaskIds) out.note(`run ${id} may still do its work`)
      }
    },
  }),
  command({
    usage: 'trigger <id>',
    summary: 'run a schedule now, even if it is paused',
    options: { ...runOptions, '--nominal-time <time>': 'nominal time of the run (default: now)' },
    examples: [`schedule trigger report --data '{"again":true}'`],
    notes: 'Exit code 1 if the overlap policy skips the run.',
    async run({ write, done, namespace }, options, scheduleId) {
      const nominalTime = parseOptionalTimestamp(options.nominalTime, '--nominal-time')
      const request = { namespace, scheduleId, nominalTime, ...(await parseRunFields(options)) }
      const { task } = await write('TriggerSchedule', request)
      const state = enumName('TASK_STATE_', task?.state)
      const reason = state === 'SKIPPED' ? ` (${enumName('SKIP_REASON_', task?.skipReason)})` : ''
      const outcome = `task/${task?.taskId ?? ''} ${state}${reason}`
      await done(taskKind, task, `schedule/${scheduleId} triggered: ${outcome}`)
      if (state === 'SKIPPED') process.exitCode = exitCodes.failed
    },
  }),
  command({
    usage: 'backfill <id>',
    summary: 'run the occurrences of a past period that did not run, in an operation',
    options: {
      ...runOptions,
      '--overlap <policy>': `${overlapNames.map(kebabCase).join(', ')} (default: buffer-all, unless the schedule allows all)`,
      '--from <time>': 'first nominal time, inclusive',
      '--until <time>': 'last nominal time, exclusive; not in the future',
      '--rate <per second>': 'tasks created per second (default: 10)',
      '--max <count>': 'refuse if more occurrences would run (default: 10000)',
      '--force': 'also run the times without a record, which may have run before',
      '--newest-first': 'start with the newest occurrence',
      '--dry-run': 'say what would run, without running it',
      ...flags.wait,
    },
    examples: [`schedule backfill report ${exampleRange}`],
    async run(session, { from, until, ...options }, scheduleId) {
      if (from === undefined || until === undefined) {
        throw new UsageError(
          `a backfill needs --${from === undefined ? 'from' : 'until'}`,
          'it runs the occurrences from --from up to --until',
          `give both, for example ${exampleRange}`,
        )
      }
      await adoptScheduleZone(session, scheduleId, [from, until])
      const request = {
        namespace: session.namespace,
        scheduleId,
        startTime: parseOptionalTimestamp(from, '--from'),
        endTime: parseOptionalTimestamp(until, '--until'),
        ...(await parseRunFields(options)),
        maxPerSecond: parseOperationRate(options.rate),
        maxAffected: parseCountLimit(options.max, '--max'),
        dryRun: options.dryRun === true,
        newestFirst: options.newestFirst === true,
        force: options.force === true,
      }
      // If the dry run has failed, the operation's own count may refuse it too.
      const awaitsCount = !(await announceBackfill(session, request))
      const response = await session.write('BackfillSchedule', request)
      await followOperation(session, response, { ...options, awaitsCount })
    },
  }),
]

const longerPausesStay = 'a schedule that is paused for longer stays so, unless you name its id'
const skippedByPause = 'occurrences of the pause are skipped; "schedule backfill" runs them'
const skippedByPolicy = 'any other occurrences of the pause are skipped by its catch-up policy'

/** The filter, or undefined if ids were given. */
function parseSelection(
  ids: readonly string[],
  options: SelectOptions,
): ScheduleFilter | undefined {
  const filter = parseScheduleFilter(options) ?? (options.all ? {} : undefined)
  if (ids.length > 0 === (filter !== undefined)) {
    throw new UsageError(
      'select schedules either by id or by filter',
      ids.length > 0 ? 'ids and a filter were given' : 'neither ids nor --filter were given',
      'name ids, or give --filter field=value, or --all',
    )
  }
  if (filter === undefined) {
    const given = (['max', 'rate', 'wait'] as const).find((name) => options[name] !== undefined)
    if (given !== undefined) {
      throw new UsageError(
        `--${given} is for --filter`,
        'ids are changed one by one, at once',
        `drop --${given}, or give --filter instead of ids`,
      )
    }
  }
  if (options.etag !== undefined && ids.length !== 1) {
    throw new UsageError('--etag needs exactly one id', `${ids.length} were given`, 'give one id')
  }
  return filter
}

/** Prints the number of matches and returns the request. */
async function prepareBulk(
  session: Session,
  filter: ScheduleFilter,
  options: SelectOptions,
  verb: string,
) {
  const request = { namespace: session.namespace, filter }
  await announce(session, { verb, noun: 'schedule' }, () => session.call('CountSchedules', request))
  return { ...request, options: parseBulkOptions(options) }
}

/** A dry run with ids shows the schedules that they name. */
async function preview(session: Session, ids: readonly string[], verb: string): Promise<void> {
  const { call, done, namespace } = session
  for (const scheduleId of ids) {
    const { schedule } = await call('GetSchedule', { namespace, scheduleId })
    await done(scheduleKind, schedule, `schedule/${scheduleId} would be ${verb} (dry run)`)
  }
}

async function parseRunFields(options: Options<typeof runOptions>) {
  const { data, contentType, url, queue, label } = options
  const overlap = parseOptionalName(options.overlap, '--overlap', overlapNames) ?? 'UNSPECIFIED'
  const overlapPolicy = `OVERLAP_POLICY_${overlap}` as OverlapPolicy
  const priority = parseOptionalInteger(options.priority, '--priority', { min: 0, max: 9 })
  const metadata = parsePairs(options.metadata, '--metadata')
  const hasOverrides =
    (data ?? contentType ?? url ?? queue ?? label ?? metadata ?? priority) !== undefined
  const overrides = hasOverrides
    ? { ...(await parseOverrides(options)), ...withoutUndefined({ metadata, queue, priority }) }
    : null
  return { overlapPolicy, overrides }
}
