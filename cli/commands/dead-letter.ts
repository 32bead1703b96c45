// `schedctl dlq …`: list, get, redrive, purge dead letters, the FAILED tasks of a queue.

import { announce, countTasks, parseBulkOptions, bulkOptions, isByFilter } from '../options/bulk.ts'
import { command, type Options } from '../session/command.ts'
import { parseDueTimestamp, flags, parseOverrides } from '../options/request-options.ts'
import { deadLetterKind, taskKind } from '../views/task-kinds.ts'
import { followOperation } from '../session/operation-wait.ts'
import type { Session } from '../session/session.ts'
import { parsePolicyChange, policyOptions } from '../options/policy-options.ts'
import { parseDestination } from '../options/table-options.ts'
import { failureFilterOptions, parseTaskFilter } from '../options/task-filter.ts'
import {
  assertAlike,
  checkDeadLetter,
  findDeadLetter,
  findLeftOut,
  refuseSkipWithIds,
  repairOptions,
} from './redrive-notes.ts'

const { '--queue <queues>': _, ...otherFilters } = failureFilterOptions
const filters = { '--queue <queue>': 'filter by queue', ...otherFilters }

const selection = { noun: 'dead letter', filters, hint: '; --to-queue sets the queue to run in' }

const selectOptions = { ...filters, '--all': 'select all dead letters', ...bulkOptions }

const redriveOptions = {
  ...selectOptions,
  ...flags.overrides,
  '--message <destination>': 'override the broker destination, as in "task create"',
  '--host <host>': 'override the host of the webhook URL; path and query stay',
  '--overwrite': 'allow one URL, host, destination or payload for dead letters that differ in it',
  '--to-queue <queue>': 'override the queue',
  ...flags.newKey,
  ...repairOptions,
  ...policyOptions,
  ...flags.due,
  ...flags.etag,
}

export const deadLetterCommands = [
  command({
    usage: 'list',
    summary: 'list dead letters, newest first',
    options: { ...filters, ...flags.limit('500') },
    examples: ['dlq list --queue mail --error refused'],
    async run({ list, namespace }, options) {
      const request = { namespace, ...(await parseDeadLetterFilter(options)) }
      await list(deadLetterKind, 'ListDeadLetters', 'deadLetters', request)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a dead letter with its last attempts',
    examples: ['dlq get order-1 -o json'],
    async run({ call, show, namespace }, _, taskId) {
      const { deadLetter } = await call('GetDeadLetter', { namespace, taskId })
      await show(deadLetterKind, deadLetter)
    },
  }),
  command({
    usage: 'redrive [ids...]',
    summary: 'run dead letters again',
    options: redriveOptions,
    examples: [
      'dlq redrive order-1 --data @fixed.json --new-key',
      'dlq redrive --queue mail --rate 50 --dry-run',
    ],
    notes:
      '--at, --in and --etag apply only with ids. A dead letter whose redrive is known to do harm ' +
      'is refused if you give its id, and left out by a filter.',
    async run(session, options, ids) {
      const { call, write, done, namespace } = session
      const force = options.force === true
      const isBulk = isByFilter(ids, options, selection)
      const overrides = await parseRedriveOverrides(options)
      if (isBulk) {
        const onDifference =
          `ON_DIFFERENCE_${options.overwrite ? 'OVERWRITE' : 'UNSPECIFIED'}` as const
        const selected = await prepareBulk(session, options, 'redrives')
        const skipCompensated = options.skipCompensated === true
        const request = { ...selected, overrides, onDifference, force, skipCompensated }
        return await followOperation(session, await call('RedriveDeadLetters', request), options)
      }
      refuseSkipWithIds(options)
      const change = {
        etag: options.etag ?? '',
        overrides,
        force,
        scheduleTime: parseDueTimestamp(options),
      }
      // The server warns of this only once the task is on its way.
      if (options.dryRun && overrides?.overridePayload && !overrides.newIdempotencyKey) {
        session.out.note(
          'note: a receiver that has processed an earlier attempt drops the new payload as a ' +
            'repeat, unless you add --new-key',
        )
      }
      await checkNamed(session, options, ids)
      for (const taskId of ids) {
        if (options.dryRun) {
          const { deadLetter } = await call('GetDeadLetter', { namespace, taskId })
          const summary = `task/${taskId} would be requeued (dry run)`
          await done(taskKind, deadLetter?.task ?? null, summary)
        } else {
          const { task } = await write('RedriveDeadLetter', { namespace, taskId, ...change })
          await done(taskKind, task, `task/${taskId} requeued`)
        }
      }
    },
  }),
  command({
    usage: 'purge',
    summary: 'delete dead letters in a bulk operation',
    options: { ...selectOptions, '--settled': 'delete only those whose work a rerun has done' },
    examples: ['dlq purge --queue mail --dry-run', 'dlq purge --all --settled'],
    async run(session, options) {
      isByFilter([], options, selection)
      const onlySettled = options.settled === true
      const verb = onlySettled ? 'deletes the settled ones among' : 'deletes'
      const request = { ...(await prepareBulk(session, options, verb)), onlySettled }
      await followOperation(session, await session.call('PurgeDeadLetters', request), options)
    },
  }),
]

/** Checks all the named dead letters first, so that a refusal leaves none of them redriven. */
async function checkNamed(
  session: Session,
  options: Options<typeof redriveOptions>,
  ids: readonly string[],
): Promise<void> {
  const view = options.data !== undefined && ids.length > 1 ? 'VIEW_FULL' : 'VIEW_BASIC'
  const letters = []
  for (const taskId of ids) {
    const letter = await findDeadLetter(session, taskId, view)
    if (letter === undefined) continue
    await checkDeadLetter(session, letter, options)
    letters.push(letter)
  }
  if (!options.overwrite) assertAlike(letters, options)
}

async function parseDeadLetterFilter({ queue = '', ...others }: Options<typeof filters>) {
  return { queueId: queue, filter: await parseTaskFilter(others) }
}

async function parseRedriveOverrides(options: Options<typeof redriveOptions>) {
  const { data, contentType, url, host, message, toQueue, label, newKey } = options
  const first = data ?? contentType ?? url ?? host ?? message ?? toQueue ?? label ?? newKey
  const policy = parsePolicyChange(options)
  if (first === undefined && Object.keys(policy).length === 0) return null
  const broker = message === undefined ? {} : { target: { queue: parseDestination(message) } }
  return {
    ...(await parseOverrides(options)),
    ...broker,
    ...policy,
    host: host ?? '',
    queue: toQueue ?? '',
    newIdempotencyKey: newKey === true,
  }
}

/** Prints the number of matches and returns the request. */
async function prepareBulk(
  session: Session,
  options: Options<typeof selectOptions & typeof flags.newKey & typeof repairOptions>,
  verb: string,
) {
  const { queueId, filter } = await parseDeadLetterFilter(options)
  const counted = { ...filter, queues: queueId === '' ? [] : [queueId] }
  const leftOut =
    verb === 'redrives' ? await findLeftOut(session, { queueId, filter }, options) : undefined
  await announce(session, { verb, noun: selection.noun }, async () => {
    const { count, lowerBound } = await countTasks(session, counted, ['FAILED'])
    return { count: Math.max(0, count - (leftOut?.count ?? 0)), lowerBound }
  })
  for (const note of leftOut?.notes ?? []) session.out.note(note)
  return { namespace: session.namespace, queueId, filter, options: parseBulkOptions(options) }
}
