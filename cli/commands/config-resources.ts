// `schedctl export`, `apply` and `diff`: resources as files, for version control.

import type { Resource__Output, ResourceChange__Output } from '#proto'
import type { SchedulerError } from '#sdk'
import { announce } from '../options/bulk.ts'
import { command, type Options, repeatable } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { parseCountLimit } from '../options/limits.ts'
import { flags } from '../options/request-options.ts'
import { toProtoJsonList, type Kind } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { kebabCase, parseName } from '../input/values.ts'

export const resourceKinds = [
  'QUEUE',
  'CALENDAR',
  'CONNECTION',
  'SCHEDULE',
  'NAMESPACE',
  'RULE',
] as const

const exportOptions = {
  '--kind <kind>': repeatable(resourceKinds.map(kebabCase).join(', ')),
  ...flags.selector,
}

const fileOptions = {
  '-f, --file <paths...>': {
    ...repeatable('YAML or JSON files, applied together; - for stdin'),
    isRequired: true,
  },
  '--prune <labels>':
    'delete unlisted resources with these labels, of the kinds that the files use',
  '--max-deletions <count>': 'refuse to delete more than this many (default: 10)',
} as const

type ApplyOptions = Options<typeof fileOptions & typeof flags.validate & typeof flags.requestId>

export const resourceFileCommands = [
  command({
    usage: 'export',
    summary: 'print queues, calendars, connections, schedules and rules for "apply"',
    options: exportOptions,
    examples: ['export > cluster.yaml'],
    run: exportAll,
  }),
  command({
    usage: 'apply',
    summary: 'create and update resources to match files',
    options: { ...fileOptions, '--dry-run': 'only show the changes', ...flags.requestId },
    examples: ['apply -f cluster.yaml --prune from=git'],
    run: apply,
  }),
  command({
    usage: 'diff',
    summary: 'show what "apply" would change; exit code 1 if there are changes',
    options: fileOptions,
    async run(session, options) {
      const changes = await applyFiles(session, { ...options, dryRun: true })
      await printChanges(session, changes)
      if (changes.some(isChange)) process.exitCode = exitCodes.failed
    },
  }),
]

async function exportAll(session: Session, options: Options<typeof exportOptions>): Promise<void> {
  const { namespace, output } = session.settings
  const kinds = (options.kind ?? []).map(
    (kind) => `RESOURCE_KIND_${parseName(kind, '--kind', resourceKinds)}` as const,
  )
  const request = { namespace, kinds, labelSelector: options.selector ?? '' }
  async function* exported(): AsyncGenerator<Resource__Output> {
    let pageToken = ''
    do {
      const answer = await session.call('ExportResources', { ...request, pageToken })
      pageToken = answer.nextPageToken
      yield* answer.resources
    } while (pageToken !== '')
  }
  const { joinKeySlices } = await import('#sdk')
  // Import lazily, so that other commands do not load the YAML library.
  const { formatResources } = await import('../resource-files/resource-text.ts')
  const format = output === 'json' || output === 'jsonl' ? output : 'yaml'
  session.out.line(await formatResources(joinKeySlices(exported()), format))
}

async function apply(session: Session, options: ApplyOptions): Promise<void> {
  const changes = await applyFiles(session, options)
  await printChanges(session, changes)
  const failed = changes.filter(({ error }) => error !== null)
  if (failed.length > 0) process.exitCode = exitCodes.failed
  const count = changes.filter(isChange).length - failed.length
  const verb = options.dryRun === true ? 'would be changed' : 'changed'
  const failures = failed.length === 0 ? '' : `, ${failed.length} failed`
  session.out.note(`${count} of ${changes.length} resources ${verb}${failures}`)
}

async function applyFiles(
  session: Session,
  { file, dryRun = false, prune = '', maxDeletions, requestId }: ApplyOptions,
): Promise<readonly ResourceChange__Output[]> {
  const { readResources, refuseDoubts, problemsError } = await import(
    '../resource-files/resource-files.ts'
  )
  const { applyResources } = await import('#sdk')
  const given = await readResources(file)
  const request = {
    namespace: session.settings.namespace,
    resources: given.map(({ resource }) => resource),
    dryRun,
    prune,
    maxDeletions: parseCountLimit(maxDeletions, '--max-deletions'),
  }
  try {
    const hasDoubts = given.some(({ doubts }) => doubts.length > 0)
    const plan = () => applyResources(session.call, { ...request, dryRun: true })
    const planned = hasDoubts || dryRun ? await plan() : undefined
    if (planned !== undefined) refuseDoubts(given, planned)
    if (planned !== undefined && dryRun) return planned
    if (prune !== '') {
      await announce(session, { verb: 'deletes', noun: 'resource' }, async () => {
        const changes = planned ?? (await plan())
        return { count: changes.filter(({ action }) => action === 'CHANGE_ACTION_DELETE').length }
      })
    }
    const named = requestId === undefined ? request : { ...request, requestId }
    return await applyResources(session.call, named)
  } catch (error) {
    const { violations = [] } = error as Partial<SchedulerError>
    const problems = violations.map(({ field, description }) => {
      const [, at = '', path = ''] = /^resources\[(\d+)\]\.?(.*)$/s.exec(field) ?? []
      return {
        location: at === '' ? field : (given[Number(at)]?.locationOf(path) ?? field),
        description,
      }
    })
    throw problems.length === 0 ? error : problemsError(problems)
  }
}

const isChange = ({ action }: ResourceChange__Output): boolean => action !== 'CHANGE_ACTION_NONE'

async function printChanges(
  session: Session,
  changes: readonly ResourceChange__Output[],
): Promise<void> {
  const { out } = session
  for (const { kind, resourceId, warnings } of changes) {
    for (const warning of warnings) out.note(`${formatKind(kind)}/${resourceId} ${warning}`)
  }
  if (!out.isTable)
    return await out.list(changeKind, [await toProtoJsonList('ResourceChange', changes)])
  for (const change of changes.filter(isChange)) {
    const action = change.action.replace('CHANGE_ACTION_', '').toLowerCase()
    const failed = change.error === null ? '' : ` FAILED: ${change.error.message}`
    out.line(`${action} ${formatKind(change.kind)}/${change.resourceId}${failed}`)
    for (const { path, oldValue, newValue } of change.fields) {
      if (oldValue !== '') out.line(`  - ${path}: ${oldValue}`)
      if (newValue !== '') out.line(`  + ${path}: ${newValue}`)
    }
  }
}

const formatKind = (kind: ResourceChange__Output['kind']): string =>
  kind.replace('RESOURCE_KIND_', '').toLowerCase()

const changeKind: Kind = { name: 'change', plural: 'changes', idField: 'resourceId', columns: [] }
