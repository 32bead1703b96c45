// `schedctl dlq …`: list, get, redrive, purge dead letters, the FAILED tasks of a queue.
// Owns: these commands.  Does not: follow operations (operation-wait.ts).

import type { Command } from 'commander'
import { sayTasks } from '../bulk-count.ts'
import { addBulkOptions, bulkOf, type BulkOptions } from '../bulk-options.ts'
import { collect, orEmpty } from '../collect.ts'
import { UsageError } from '../failure.ts'
import { deadLetterKind, taskKind } from '../kinds.ts'
import { messageOf } from '../message-option.ts'
import { followOperation } from '../operation-wait.ts'
import type { Json } from '../output.ts'
import { limitedPages } from '../pages.ts'
import { mapOf } from '../pairs.ts'
import { runCommand, type Session } from '../session.ts'
import { countOf, payloadOf } from '../task-options.ts'
import { afterNow, whenOf } from './task-life.ts'

interface ListOptions {
  readonly queue?: string
  readonly selector?: string
  readonly error?: string
  readonly limit: string
}

interface ManyOptions extends Omit<ListOptions, 'limit'>, BulkOptions {
  /** All dead letters that the filter means; with no filter, all there are. */
  readonly all?: boolean
}

interface RedriveOptions extends ManyOptions {
  readonly data?: string
  readonly url?: string
  readonly message?: string
  readonly toQueue?: string
  readonly label?: readonly string[]
  readonly at?: string
  readonly in?: string
  readonly etag?: string
}

export function registerDeadLetter(program: Command): void {
  const dlq = program.command('dlq').description('dead letters: the FAILED tasks of a queue')
  filtered(dlq.command('list').description('list dead letters, the newest first'))
    .option('--limit <count>', 'at most so many; 0: all', '500')
    .addHelpText('after', example('dlq list --queue mail --error refused'))
    .action((options: ListOptions, command: Command) =>
      runCommand(command, (s) => list(s, options)),
    )
  dlq
    .command('get <id>')
    .description('show a dead letter with its last attempts')
    .addHelpText('after', example('dlq get order-1 -o json'))
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => get(s, id)))
  addBulkOptions(
    filtered(dlq.command('redrive [ids...]').description('put dead letters back to work')),
  )
    .option('--all', 'all dead letters, if no filter is given')
    .option('--data <text>', 'with this payload instead: a text, @file, or - for stdin', orEmpty)
    .option('--url <url>', 'to this webhook instead')
    .option('--message <destination>', 'to this broker instead, as "task create" takes it')
    .option('--to-queue <queue>', 'in this queue instead')
    .option('--label <key=value>', 'with this label added; repeat it for more', collect)
    .option('--at <time>', 'when (ids only): RFC 3339, or relative as in --in')
    .option('--in <duration>', 'how long from now (ids only)')
    .option('--etag <etag>', 'only if the task is as it was then (ids only)')
    .addHelpText(
      'after',
      `${example('dlq redrive order-1 --data @fixed.json')}
  schedctl dlq redrive --queue mail --rate 50 --dry-run`,
    )
    .action((ids: string[], options: RedriveOptions, command: Command) =>
      runCommand(command, (s) => redrive(s, ids, options)),
    )
  addBulkOptions(filtered(dlq.command('purge').description('delete dead letters, as an operation')))
    .option('--all', 'all dead letters, if no filter is given')
    .addHelpText('after', example('dlq purge --queue mail --dry-run'))
    .action((options: ManyOptions, command: Command) =>
      runCommand(command, (s) => purge(s, options)),
    )
}

function filtered(command: Command): Command {
  return command
    .option('--queue <queue>', 'only of this queue')
    .option('-l, --selector <labels>', 'only these, for example team=a,!old')
    .option('--error <text>', 'only those whose last error contains this')
}

function example(text: string): string {
  return `\nExample:\n  schedctl ${text}`
}

function filterOf(options: Omit<ListOptions, 'limit'>) {
  return { labelSelector: options.selector ?? '', errorContains: options.error ?? '' }
}

async function list(session: Session, options: ListOptions): Promise<void> {
  const { namespace } = session.settings
  const { toJson } = await import('#proto')
  const limit = countOf(options.limit, '--limit') ?? 0
  const pages = limitedPages(session, limit, async (page) => {
    const { queue: queueId = '' } = options
    const request = { namespace, queueId, ...page, filter: filterOf(options) }
    const { deadLetters, nextPageToken } = await session.call('ListDeadLetters', request)
    const items = deadLetters.map((letter) => toJson('DeadLetter', letter) as Json)
    return { items, nextPageToken }
  })
  await session.out.list(deadLetterKind, pages)
}

async function get(session: Session, taskId: string): Promise<void> {
  const { namespace } = session.settings
  const answer = await session.call('GetDeadLetter', { namespace, taskId })
  const { toJson } = await import('#proto')
  await session.out.one(deadLetterKind, toJson('DeadLetter', answer.deadLetter ?? {}) as Json)
}

async function overridesOf(options: RedriveOptions) {
  const { data, url, message, toQueue, label } = options
  if ((data ?? url ?? message ?? toQueue ?? label) === undefined) return null
  const queue = message === undefined ? undefined : messageOf(message, undefined)
  return {
    payload: data === undefined ? new Uint8Array(0) : await payloadOf(data),
    overridePayload: data !== undefined,
    labels: mapOf(label, '--label') ?? {},
    queue: toQueue ?? '',
    target: queue === undefined ? (url === undefined ? null : { webhook: { url } }) : { queue },
  }
}

/** Whether it is about a filter; throws unless it is about just one: ids, or a filter. */
function isByFilter(ids: readonly string[], options: ManyOptions): boolean {
  const { all, queue, selector, error } = options
  const given = { '--queue': queue, '--selector': selector, '--error': error, '--all': all }
  const filters = Object.entries(given).flatMap(([name, one]) => (one === undefined ? [] : [name]))
  if (ids.length === 0 && filters.length === 0) {
    throw new UsageError(
      'say which dead letters',
      'neither ids nor a filter were given',
      'give a filter such as --queue mail; --all means every dead letter',
    )
  }
  if (ids.length === 0 || filters.length === 0) return ids.length === 0
  throw new UsageError(
    `give ids or ${filters.join(', ')}, not both`,
    'ids name dead letters one by one, a filter means all that fit',
    'drop one of them; --to-queue says in which queue they run',
  )
}

/** The request; how many it is about is said before it is sent. */
async function manyOf(session: Session, options: ManyOptions, verb: string) {
  const { namespace } = session.settings
  const { queue: queueId = '', dryRun } = options
  const filter = filterOf(options)
  const counted = { ...filter, queues: queueId === '' ? [] : [queueId] }
  const meant = { verb, what: 'dead letters', dryRun }
  await sayTasks(session, { filter: counted, states: ['FAILED'] }, meant)
  return { namespace, queueId, filter, options: bulkOf(options) }
}

async function redrive(
  session: Session,
  ids: readonly string[],
  options: RedriveOptions,
): Promise<void> {
  const isMany = isByFilter(ids, options)
  const overrides = await overridesOf(options)
  if (isMany) {
    const request = { ...(await manyOf(session, options, 'redrives')), overrides }
    const { operation } = await session.call('RedriveDeadLetters', request)
    await followOperation(session, operation, options.wait === true)
    return
  }
  for (const taskId of ids) {
    if (options.dryRun === true) await tryOut(session, taskId)
    else await redriveOne(session, taskId, { ...options, overrides })
  }
}

/** Of ids, a dry run says what they name. */
async function tryOut(session: Session, taskId: string): Promise<void> {
  const { namespace } = session.settings
  const { deadLetter } = await session.call('GetDeadLetter', { namespace, taskId })
  const { toJson } = await import('#proto')
  const words = `task/${taskId} would wait again (dry run: it does not)`
  await session.out.done(taskKind, toJson('Task', deadLetter?.task ?? {}) as Json, words)
}

async function redriveOne(
  session: Session,
  taskId: string,
  options: RedriveOptions & { readonly overrides: Awaited<ReturnType<typeof overridesOf>> },
): Promise<void> {
  const { namespace } = session.settings
  const { etag = '', requestId, overrides } = options
  const when = whenOf(options)
  const scheduleTime = when === undefined ? null : (when.scheduleTime ?? afterNow(when.delay))
  const request = { namespace, taskId, etag, overrides, scheduleTime }
  const answer = await session.call('RedriveDeadLetter', request, { requestId })
  const { toJson } = await import('#proto')
  const task = toJson('Task', answer.task ?? {}) as Json
  await session.out.done(taskKind, task, `task/${taskId} waits again`)
}

async function purge(session: Session, options: ManyOptions): Promise<void> {
  isByFilter([], options)
  const request = await manyOf(session, options, 'deletes')
  const { operation } = await session.call('PurgeDeadLetters', request)
  await followOperation(session, operation, options.wait === true)
}
