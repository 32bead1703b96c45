// `schedctl export`, `apply`, `diff`: resources as text, to be kept in version control.
// Owns: the commands, and how changes are shown.  Does not: read files (resource-files.ts), compare
// (the server does).

import type { Command } from 'commander'
import type { Resource__Output, ResourceChange__Output } from '#proto'
import type { SchedulerError } from '#sdk'
import { collect } from '../collect.ts'
import { exitCodes } from '../exit-codes.ts'
import { UsageError } from '../failure.ts'
import type { Json, Kind } from '../output.ts'
import { runCommand, type Session } from '../session.ts'
import { countOf } from '../task-options.ts'

interface ExportOptions {
  readonly kind?: readonly string[]
  readonly selector?: string
}

interface ApplyOptions {
  readonly file: readonly string[]
  readonly dryRun?: boolean
  readonly prune?: string
  readonly maxDeletions?: string
  readonly requestId?: string
}

export const kindNames = ['queue', 'calendar', 'connection', 'schedule', 'namespace'] as const

export function registerConfigResources(program: Command): void {
  program
    .command('export')
    .description('print queues, calendars, connections and schedules as "apply" takes them')
    .option('--kind <kind>', `${kindNames.join(', ')}; repeat it for more`, collect)
    .option('-l, --selector <labels>', 'only these, for example team=a')
    .addHelpText('after', '\nExample:\n  schedctl export > cluster.yaml')
    .action((options: ExportOptions, command: Command) =>
      runCommand(command, (s) => exportAll(s, options)),
    )
  addFileOptions(program.command('apply').description('make resources be as a file says'))
    .option('--dry-run', 'only say what would change')
    .option('--request-id <id>', 'of an earlier run of this command')
    .addHelpText('after', '\nExample:\n  schedctl apply -f cluster.yaml --prune from=git')
    .action((options: ApplyOptions, command: Command) =>
      runCommand(command, (s) => apply(s, options)),
    )
  addFileOptions(
    program.command('diff').description('say what "apply" would change; exit code 1 if anything'),
  ).action((options: ApplyOptions, command: Command) =>
    runCommand(command, async (session) => {
      const changes = await applied(session, { ...options, dryRun: true })
      await show(session, changes)
      if (changes.some(isChange)) process.exitCode = exitCodes.failed
    }),
  )
}

function addFileOptions(command: Command): Command {
  return command
    .requiredOption(
      '-f, --file <paths...>',
      'YAML or JSON, as "export" prints it; - for stdin; all files are applied as one',
    )
    .option(
      '--prune <labels>',
      'delete what has these labels, is of a kind in the file, and is not',
    )
    .option('--max-deletions <count>', 'refuse to delete more; 10 if it is not given')
}

async function exportAll(session: Session, options: ExportOptions): Promise<void> {
  const { namespace, output } = session.settings
  for (const kind of options.kind ?? []) {
    if ((kindNames as readonly string[]).includes(kind)) continue
    throw new UsageError(
      `there is no kind "${kind}"`,
      `there are ${kindNames.join(', ')}`,
      'name one',
    )
  }
  const kinds = (options.kind ?? []).map(
    (kind) => `RESOURCE_KIND_${kind.toUpperCase()}` as 'RESOURCE_KIND_QUEUE',
  )
  const resources: Resource__Output[] = []
  let pageToken = ''
  do {
    const labelSelector = options.selector ?? ''
    const request = { namespace, kinds, labelSelector, pageToken }
    const answer = await session.call('ExportResources', request)
    pageToken = answer.nextPageToken
    resources.push(...answer.resources)
  } while (pageToken !== '')
  const { textOfResources } = await import('../resource-text.ts')
  const format = output === 'json' || output === 'jsonl' ? output : 'yaml'
  session.out.line(await textOfResources(resources, format))
}

async function apply(session: Session, options: ApplyOptions): Promise<void> {
  const changes = await applied(session, options)
  await show(session, changes)
  const failed = changes.filter(({ error }) => error !== null)
  if (failed.length > 0) process.exitCode = exitCodes.failed
  const count = changes.filter(isChange).length - failed.length
  const verb = options.dryRun === true ? 'would be changed' : 'changed'
  const failures = failed.length === 0 ? '' : `, ${failed.length} failed`
  session.out.note(`${count} of ${changes.length} resources ${verb}${failures}`)
}

async function applied(
  session: Session,
  { file, dryRun = false, prune = '', maxDeletions, requestId }: ApplyOptions,
): Promise<readonly ResourceChange__Output[]> {
  const { readResources, wrongIn } = await import('../resource-files.ts')
  const { applyResources } = await import('#sdk')
  const given = await readResources(file)
  const request = {
    namespace: session.settings.namespace,
    resources: given.map(({ resource }) => resource),
    dryRun,
    prune,
    maxDeletions: countOf(maxDeletions, '--max-deletions') ?? 0,
  }
  try {
    const named = requestId === undefined ? request : { ...request, requestId }
    return await applyResources((...asked) => session.call(...asked), named)
  } catch (error) {
    const { violations = [] } = error as Partial<SchedulerError>
    const wrong = violations.map(({ field, description }) => {
      const [, at = '', path = ''] = /^resources\[(\d+)\]\.?(.*)$/s.exec(field) ?? []
      return { place: at === '' ? field : (given[Number(at)]?.placeOf(path) ?? field), description }
    })
    throw wrong.length === 0 ? error : wrongIn(wrong)
  }
}

const isChange = ({ action }: ResourceChange__Output): boolean => action !== 'CHANGE_ACTION_NONE'

async function show(session: Session, changes: readonly ResourceChange__Output[]): Promise<void> {
  const { out } = session
  for (const { kind, resourceId, warnings } of changes) {
    for (const warning of warnings) out.note(`${nameOf(kind)}/${resourceId} ${warning}`)
  }
  if (out.format !== 'table' && out.format !== 'wide') {
    const { toJson } = await import('#proto')
    async function* page(): AsyncGenerator<Json[]> {
      yield changes.map((change) => toJson('ResourceChange', change) as Json)
    }
    await out.list(changeKind, page())
    return
  }
  for (const change of changes.filter(isChange)) {
    const action = change.action.replace('CHANGE_ACTION_', '').toLowerCase()
    const failed = change.error === null ? '' : ` FAILED: ${change.error.message}`
    out.line(`${action} ${nameOf(change.kind)}/${change.resourceId}${failed}`)
    for (const { path, oldValue, newValue } of change.fields) {
      if (oldValue !== '') out.line(`  - ${path}: ${oldValue}`)
      if (newValue !== '') out.line(`  + ${path}: ${newValue}`)
    }
  }
}

const nameOf = (kind: ResourceChange__Output['kind']): string =>
  kind.replace('RESOURCE_KIND_', '').toLowerCase()

const changeKind: Kind = {
  name: 'change',
  plural: 'changes',
  idField: 'resourceId',
  columns: [],
  details: () => [],
}
