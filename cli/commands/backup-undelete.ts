// `schedctl backup undelete` takes tasks or schedules from a past moment of the archive, and puts
// the missing ones back into the running cluster. It reads the backup location from this machine,
// because the nodes have no private key. The steps are in cli/undelete.

import { Option } from 'commander'
import { parseTime, spanToMs } from '../input/times.ts'
import {
  filterHelp,
  parseScheduleFilter,
  scheduleFilterOptions,
} from '../options/schedule-filter.ts'
import { parseTaskFilter, taskFilterOptions } from '../options/task-filter.ts'
import type { Kind } from '../output/output.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { command, group, type Options, required } from '../session/command.ts'
import { reportFailure, type Session } from '../session/session.ts'
import type { UndeleteRun, Verdict } from '../undelete/undelete-run.ts'
import { openSource, withScratch } from './backup-offline.ts'

const commonOptions = {
  '--at <time>': required('a time just before the deletion: RFC 3339, or "10m ago"'),
  '--dry-run': 'only show what would be put back',
  '--all': 'select all of the namespace, without a filter',
  '-d, --location <location>': 'directory or s3://BUCKET/PREFIX (default: backup.location)',
  '-c, --config <file>': 'node configuration with the location and the S3 settings',
  '-i, --identity <file>': 'private age key that opens an encrypted backup',
  '--scratch <directory>': 'where the backup is unpacked (default: the temporary directory)',
}

// Runs and children cannot be put back on their own, so these two filters would select nothing.
const { '--schedule <id>': _, '--parent <id>': __, ...pastTaskOptions } = taskFilterOptions

export const undeleteCommands = group(
  { usage: 'undelete', summary: 'put deleted tasks or schedules back from the archive' },
  [
    command({
      usage: 'tasks',
      summary: 'put back the missing tasks that matched a filter at a past time',
      options: {
        ...commonOptions,
        '--skip-overdue': 'leave out the tasks that are due by now',
        '--rerun': 'also put back dead letters, and tasks that have run since or may have',
        ...pastTaskOptions,
      },
      examples: ['backup undelete tasks --at "10m ago" --queue mail --dry-run'],
      notes:
        'Running it again creates nothing twice. It exits with 1 if the cluster refuses a task.',
      async run(session, options) {
        assertSelection(options, pastTaskOptions)
        const filter = await parseTaskFilter(options)
        const { rerun: reruns = false, skipOverdue: skipsOverdue = false } = options
        const { undeleteTasks } = await import('../undelete/undelete-tasks.ts')
        await undelete(session, 'task', options, (run) =>
          undeleteTasks(run, { filter, reruns, skipsOverdue }),
        )
      },
    }),
    command({
      usage: 'schedules',
      summary: 'put back the missing schedules that matched a filter at a past time',
      options: { ...commonOptions, '--paused': 'put them back paused', ...scheduleFilterOptions },
      examples: ['backup undelete schedules --at "10m ago" --all --dry-run'],
      notes: filterHelp.slice(0, filterHelp.indexOf('\n  overdue=')),
      async run(session, options) {
        assertSelection(options, scheduleFilterOptions)
        const filter = parseScheduleFilter(options)
        const { undeleteSchedules } = await import('../undelete/undelete-schedules.ts')
        await undelete(session, 'schedule', options, (run) =>
          undeleteSchedules(run, { filter: filter ?? {}, pauses: options.paused === true }),
        )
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
  try {
    await undeleteAt(session, name, { ...options, atMs, clusterName: status.clusterId }, act)
  } catch (error) {
    // The session explains usage errors and failed calls. The rest concern the backup location.
    if (error instanceof UsageError || Object.hasOwn(error as object, 'answered')) throw error
    reportFailure({
      what: `the ${name}s were not put back`,
      why: errorMessage(error),
      remedy: 'fix that and run the command again; it creates nothing twice',
      exitCode: exitCodes.failed,
    })
  }
}

async function undeleteAt(
  session: Session,
  name: string,
  options: Options<typeof commonOptions> & { atMs: number; clusterName: string },
  act: Undelete,
): Promise<void> {
  const { out } = session
  const { atMs, clusterName } = options
  const { tools, source, identities } = await openSource(await addLocation(session, options))
  const counts = { undeleted: 0, exists: 0, skipped: 0, failed: 0 }
  const remarks = new Set<string>()
  const isDryRun = options.dryRun === true
  await withScratch(options, async (scratch) => {
    const say = (message: string): void => out.note(message)
    const request = { source, identities, clusterName, atMs, scratch, say }
    const moment = await tools.ArchivedMoment.open(request)
    async function* countResults(): AsyncGenerator<readonly Verdict[]> {
      for await (const verdicts of act({ session, moment, atMs, isDryRun, remarks })) {
        for (const { result } of verdicts) counts[result] += 1
        // Usually most of the selection still exists, which would bury the other lines.
        yield verdicts.filter(({ result }) => result !== 'exists' || out.format === 'wide')
      }
    }
    try {
      await out.list(createKind(name, isDryRun), countResults(), `no matching ${name} is missing`)
    } finally {
      await moment.close()
    }
  })
  const { undeleted, exists, skipped, failed } = counts
  const summary = isDryRun ? `dry run: ${undeleted} would be put back` : `${undeleted} put back`
  out.note(`${summary}, ${exists} exist, ${skipped} skipped, ${failed} refused by the cluster`)
  for (const remark of remarks) out.note(remark)
  if (failed > 0) process.exitCode = exitCodes.failed
}

/** Asks the cluster for its backup location, unless the options name one. */
async function addLocation({ call }: Session, options: Options<typeof commonOptions>) {
  if ((options.location ?? options.config) !== undefined) return options
  const [newest] = (await call('ListBackups', { pageSize: 10 })).backups
  return newest === undefined ? options : { ...options, location: newest.location }
}

function createKind(name: string, isDryRun: boolean): Kind {
  const words: Readonly<Record<string, string>> = {
    undeleted: isDryRun ? 'would be put back' : 'put back',
    failed: 'refused',
  }
  return {
    name,
    plural: `${name}s`,
    idField: 'id',
    columns: [
      { header: name.toUpperCase(), cell: ({ id }) => String(id) },
      { header: 'RESULT', cell: ({ result }) => words[String(result)] ?? String(result) },
      { header: 'DETAIL', cell: ({ detail }) => String(detail) },
    ],
  }
}
