// `schedctl backup undelete` puts back the tasks or schedules that match a filter and have been
// removed since a past moment. The steps are in cli/undelete.

import { Option } from 'commander'
import { parseTime, spanToMs } from '../input/times.ts'
import {
  filterHelp,
  parseScheduleFilter,
  scheduleFilterOptions,
} from '../options/schedule-filter.ts'
import { parseTaskFilter, taskFilterOptions } from '../options/task-filter.ts'
import { UsageError } from '../process/failure.ts'
import { command, group, type Options, required } from '../session/command.ts'
import type { Session } from '../session/session.ts'
import type { UndeleteRun, Verdict } from '../undelete/undelete-run.ts'
import { archiveOptions, reportUndelete } from './archive-access.ts'

const commonOptions = {
  '--at <time>': required('a time just before the deletion: RFC 3339, or "10m ago"'),
  '--dry-run': 'only show what would be put back',
  '--all': 'select all of the namespace, without a filter',
  ...archiveOptions,
}

// Runs and children cannot be put back on their own, so these two filters would select nothing.
const { '--schedule <id>': _, '--parent <id>': __, ...pastTaskOptions } = taskFilterOptions

export const undeleteCommands = group(
  { usage: 'undelete', summary: 'put deleted tasks or schedules back from the archive' },
  [
    command({
      usage: 'tasks',
      summary: 'put back the matching tasks that were deleted since a past time',
      options: {
        ...commonOptions,
        '--skip-overdue': 'leave out the tasks that are due by now',
        '--rerun': 'run dead letters again, and tasks that have run since or may have',
        '--include-cancelled': 'also put back tasks that seem to be cancelled on purpose',
        ...pastTaskOptions,
      },
      examples: ['backup undelete tasks --at "10m ago" --queue mail --dry-run'],
      notes:
        'For a bulk operation or a purge, "op undo" is more exact.\n' +
        'Running it again creates nothing twice. It exits with 1 if the cluster refuses a task.',
      async run(session, options) {
        assertSelection(options, pastTaskOptions)
        const filter = await parseTaskFilter(options)
        const { rerun: reruns = false, skipOverdue: skipsOverdue = false } = options
        const includesCancelled = options.includeCancelled === true
        const { undeleteTasks } = await import('../undelete/undelete-tasks.ts')
        await undelete(session, 'task', options, (run) =>
          undeleteTasks(run, { filter, reruns, skipsOverdue, includesCancelled }),
        )
      },
    }),
    command({
      usage: 'schedules',
      summary: 'put back the matching schedules that were deleted since a past time',
      options: { ...commonOptions, '--paused': 'put them back paused', ...scheduleFilterOptions },
      examples: ['backup undelete schedules --at "10m ago" --all --dry-run'],
      notes: filterHelp.slice(0, filterHelp.indexOf('\n  overdue=')),
      async run(session, options) {
        assertSelection(options, scheduleFilterOptions)
        const filter = parseScheduleFilter(options)
        const { readPresent } = await import('../undelete/undelete-run.ts')
        const { undeleteSchedules } = await import('../undelete/undelete-schedules.ts')
        await undelete(session, 'schedule', options, async function* (run) {
          const present = await readPresent(session)
          const found = await run.moment.findSchedules(session.namespace, filter ?? {}, present)
          yield* undeleteSchedules(run, found, { pauses: options.paused === true })
        })
      },
    }),
  ],
)

function assertSelection(options: object, filters: object): void {
  const names = [...Object.keys(filters), '--all'].map((text) => new Option(text).attributeName())
  if (names.some((name) => name in options)) return
  throw new UsageError(
    'nothing is selected',
    'whatever matches and is missing comes back, even if it was deleted on purpose',
    'give the filter of the mistaken deletion, such as --queue mail, or --all',
  )
}

type Undelete = (run: UndeleteRun) => AsyncIterable<readonly Verdict[]>

async function undelete(
  session: Session,
  name: 'task' | 'schedule',
  options: Options<typeof commonOptions>,
  act: Undelete,
): Promise<void> {
  const atMs = parseTime(options.at, '--at').getTime()
  const status = await session.call('GetClusterStatus', { omitShards: true })
  if (atMs > spanToMs(status.answerTime)) {
    const remedy = 'give a time before the deletion, such as "10m ago"'
    throw new UsageError('--at is in the future', 'the archive holds only the past', remedy)
  }
  await reportUndelete(session, name, { ...options, namespace: session.namespace, atMs }, act)
}
