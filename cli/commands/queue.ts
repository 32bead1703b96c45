// `schedctl queue …`: create, update, get, list, stats, pause, resume, purge, drain, delete.

import { parseDuration } from '../input/times.ts'
import { announceTasks, bulkLimitOptions, parseBulkOptions, countTasks } from '../options/bulk.ts'
import { flags, parsePauseEnd } from '../options/request-options.ts'
import { cancellableStates } from '../options/task-filter.ts'
import { toProtoJson } from '../output/output.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { command } from '../session/command.ts'
import { followOperation } from '../session/operation-wait.ts'
import type { Session } from '../session/session.ts'
import { queueKind, queueStatsKind } from '../views/resource-kinds.ts'
import { StandardCommands } from './standard-commands.ts'
import { shortenQueuePause } from './second-pause.ts'

const drainPollMs = 1_000

const standard = new StandardCommands('Queue', queueKind)

const notes =
  'The options for retries, time limits and jitter are defaults for tasks that set none.'

export const queueCommands = [
  standard.create({
    examples: ['queue create mail --rate 50 --max-attempts 5'],
    notes,
    hasDryRun: true,
  }),
  standard.update({
    sampleOption: '--rate 10',
    sampleClear: 'max-age,retention',
    notes,
    hasDryRun: true,
  }),
  command({
    usage: 'get <id>',
    summary: 'show a queue',
    async run({ call, show, namespace }, _, queueId) {
      const { queue } = await call('GetQueue', { namespace, queueId, view: 'VIEW_FULL' })
      await show(queueKind, queue)
    },
  }),
  command({
    usage: 'list',
    summary: 'list queues',
    options: flags.selector,
    run: ({ list, namespace }, { selector = '' }) =>
      list(queueKind, 'ListQueues', 'queues', { namespace, filter: { labelSelector: selector } }),
  }),
  command({
    usage: 'stats <id>',
    summary: 'show the backlog and throughput of a queue',
    options: {
      '-w, --watch': 'print a row at every interval until Ctrl-C',
      '--interval <duration>': { help: 'time between rows', default: '2s' },
    },
    async run({ call, out, interrupted, namespace }, { watch, interval }, queueId) {
      const intervalMs = parseDuration(interval, '--interval')
      let widths: number[] = []
      do {
        const { stats } = await call('GetQueueStats', { namespace, queueId })
        const row = { queueId, ...(await toProtoJson('QueueStats', stats)) }
        if (!watch) return await out.printOne(queueStatsKind, row)
        widths = await out.printStreamPart(queueStatsKind, [row], widths)
      } while (!(await interrupted(intervalMs)))
    },
  }),
  command({
    usage: 'pause <id>',
    summary: "stop starting the queue's tasks; new tasks are accepted and wait",
    options: { ...flags.reason, ...flags.pauseEnd, ...flags.requestId },
    examples: ['queue pause mail --reason "down" --for 10m'],
    async run(session, { reason = '', ...options }, queueId) {
      const { write, done, namespace } = session
      const { until, suffix } = parsePauseEnd(options)
      const request = { namespace, queueId, reason, until }
      await shortenQueuePause(session, request)
      const { queue, warnings } = await write('PauseQueue', request)
      await done(
        queueKind,
        queue,
        `queue/${queueId} paused${suffix(warnings)}; attempts in flight continue`,
      )
    },
  }),
  command({
    usage: 'resume <id>',
    summary: "start the queue's tasks again",
    options: flags.requestId,
    async run({ write, done, namespace }, _, queueId) {
      const { queue } = await write('ResumeQueue', { namespace, queueId })
      await done(queueKind, queue, `queue/${queueId} resumed`)
    },
  }),
  command({
    usage: 'purge <id>',
    summary: 'cancel every task that waits in a queue',
    options: bulkLimitOptions,
    async run(session, options, queueId) {
      const request = { namespace: session.namespace, queueId, options: parseBulkOptions(options) }
      await announceCancellation(session, queueId)
      await followOperation(session, await session.call('PurgeQueue', request), options)
    },
  }),
  command({
    usage: 'drain <id>',
    summary: 'stop accepting new tasks; existing tasks still run',
    options: { ...flags.reason, '--wait': 'wait until the queue is empty', ...flags.requestId },
    examples: ['queue drain mail --reason "moves to mail-2" --wait'],
    async run(session, { reason = '', wait }, queueId) {
      const { write, done, out, namespace } = session
      const { queue, scheduleIds } = await write('DrainQueue', { namespace, queueId, reason })
      if (scheduleIds.length > 0) {
        const remedy = 'pause or change them, or it will never be empty'
        out.note(`schedules still send their runs to it: ${scheduleIds.join(', ')}; ${remedy}`)
      }
      if (wait) await waitUntilEmpty(session, queueId)
      const state = wait ? 'is empty' : 'is draining'
      await done(queueKind, queue, `queue/${queueId} ${state} and takes no new tasks`)
    },
  }),
  command({
    usage: 'undrain <id>',
    summary: 'accept new tasks again',
    options: flags.requestId,
    async run({ write, done, namespace }, _, queueId) {
      const { queue } = await write('UndrainQueue', { namespace, queueId })
      await done(queueKind, queue, `queue/${queueId} takes tasks again`)
    },
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete a queue that has no unfinished tasks',
    options: {
      '--force': 'cancel its tasks and dead letters first; new tasks are refused meanwhile',
      '--dry-run': 'count its unfinished tasks and dead letters without changing anything',
      ...flags.wait,
      ...flags.ifExists,
      ...flags.etag,
      ...flags.requestId,
    },
    async run(session, options, queueId) {
      const { write, out, namespace } = session
      const { force = false, ifExists: allowMissing = false, etag = '' } = options
      if (options.dryRun)
        return await previewDeletion(session, queueId, { force, allowMissing, etag })
      if (force) await announceCancellation(session, queueId)
      const response = await write('DeleteQueue', { namespace, queueId, force, allowMissing, etag })
      if (response.operation === null) out.line(`queue/${queueId} deleted`)
      else await followOperation(session, response, options)
    },
  }),
]

const announceCancellation = (session: Session, queueId: string): Promise<void> =>
  announceTasks(session, { queues: [queueId] }, { verb: 'cancels', states: cancellableStates })

/** DeleteQueue has no dry run, so this reads the queue and counts its tasks. */
async function previewDeletion(
  session: Session,
  queueId: string,
  { force, allowMissing, etag }: { force: boolean; allowMissing: boolean; etag: string },
): Promise<void> {
  const { call, done, out, namespace } = session
  const { queue } = await call('GetQueue', { namespace, queueId }).catch((error: unknown) => {
    const isMissing = String((error as { code?: unknown }).code).endsWith('_NOT_FOUND')
    if (allowMissing && isMissing) return { queue: null }
    throw error
  })
  if (queue === null) return out.note(`queue ${queueId} does not exist (dry run)`)
  const report = (text: string) => done(queueKind, queue, `queue/${queueId} ${text} (dry run)`)
  const refuse = (text: string): Promise<void> => {
    process.exitCode = exitCodes.conflict
    return report(text)
  }
  if (queueId === 'default') return await refuse('would not be deleted: it always exists')
  if (etag !== '' && etag !== queue.etag) return await refuse('would not be deleted: wrong etag')
  const { count, lowerBound } = await countTasks(session, { queues: [queueId] }, cancellableStates)
  const tasks = `${lowerBound ? 'at least ' : ''}${count} task${count === 1 ? '' : 's'}`
  if (force) out.note(`this would cancel ${tasks}`)
  else if (count > 0) return await refuse(`has ${tasks}, so it needs --force`)
  await report('would be deleted, unless a schedule uses it')
}

async function waitUntilEmpty(session: Session, queueId: string): Promise<void> {
  const { call, out, namespace } = session
  let reported = -1
  for (;;) {
    const { stats } = await call('GetQueueStats', { namespace, queueId })
    const counts = ['pendingCount', 'readyCount', 'inFlightCount', 'retryingCount'] as const
    const left = counts.reduce((sum, name) => sum + Number(stats?.[name] ?? 0), 0)
    if (left === 0) return
    if (left !== reported) out.note(`${left === 1 ? '1 task is' : `${left} tasks are`} left in it`)
    reported = left
    // After Ctrl-C, the next call rejects.
    await session.interrupted(drainPollMs)
  }
}
