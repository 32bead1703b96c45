// Implements the methods of QueueService that list, read and redrive dead letters. A dead letter is
// a FAILED task, and redriving it starts it again.

import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { attemptToWire } from '#engine/shard/task-output'
import {
  type Command,
  compareAge,
  findUncountedSuccess,
  idOf,
  isKnownDone,
  stateAt,
} from '#machine'
import { namePatterns } from '#proto'
import type { Methods } from '../request/methods.ts'
import { checkPaging, fingerprint } from '../request/paging.ts'
import { buildCommandGuards, isRefused, isStale, onEveryShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import { merge, readToken, toShardCursor, writeToken } from './reads/dead-letter-order.ts'
import { parseTaskFilter } from './reads/filter-input.ts'
import { resolveFilter } from './reads/filter-resolution.ts'
import {
  buildChangeReply,
  type FoundTask,
  foundToWire,
  locateTask,
  notFound,
  readTask,
  type TaskContext,
  updateTriesMax,
  writeTask,
} from './calls/task-calls.ts'
import { warnOfDroppedSignals } from './calls/signal-warnings.ts'
import { RelatedTasks } from './reads/related-tasks.ts'
import { hasCallerMovedOn, mayHaveCompensated } from './reads/step-repairs.ts'
import { parseDueTime, readRequestTime } from './input/task-input.ts'
import { listContentWarnings } from './input/content-warnings.ts'
import { admitOverrides, assertOverridesFit, withOverrides } from './input/task-overrides.ts'

/** The maximum number of records that each shard scans for one page. */
const scanPerShardMax = 5_000

export const deadLetterMethods: Methods<'QueueService', TaskContext> = {
  async ListDeadLetters(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const { queueId: queue, orderBy } = request
    if (queue !== '' && !namePatterns.queueId.test(queue)) {
      v.add('queue_id', 'must be 1 to 100 of [A-Za-z0-9_.-]')
    }
    const given = parseTaskFilter({ v, field: 'filter' }, request.filter)
    if (given.states !== undefined) v.add('filter.states', 'has to be empty: all are FAILED')
    if (orderBy !== '' && orderBy !== 'end_time desc') {
      v.add('order_by', 'must be "end_time desc" or empty: the newest first')
    }
    const { pageSize, pageToken } = checkPaging(v, request)
    const name = fingerprint([namespace, queue, given])
    const from = readToken(v, pageToken, name, context.shardCount())
    v.check()
    const filter = await resolveFilter(context, namespace, given, call)
    const stale = isStale(request)
    const query = { namespace, queue, filter, limit: pageSize, scanMax: scanPerShardMax, stale }
    const answers = await onEveryShard(context, call, (shard, deadlineMs) =>
      context.router.call(
        shard,
        'deadLetters',
        { ...query, from: toShardCursor(shard, from) },
        deadlineMs,
      ),
    )
    const { page, next } = merge(answers, pageSize)
    const full = request.view === 'VIEW_FULL'
    const related = await onEveryShard(context, call, (shard) => {
      const tasks = page.filter(({ position }) => position.shard === shard).map(({ task }) => task)
      return RelatedTasks.forCall(context, { namespace, shard, stale }, call).load(tasks)
    })
    return {
      deadLetters: page.map(({ position: { shard }, ...found }) =>
        toWire({ ...found, shard }, related[shard - 1] as RelatedTasks, full),
      ),
      nextPageToken: next === undefined ? '' : writeToken(next, name, context.shardCount()),
    }
  },

  async GetDeadLetter(context, request, call) {
    const read = await readTask(context, request, call)
    if (read.task.state !== 'FAILED') throw notFound(`${read.key} among the dead letters`)
    const scope = { ...read, stale: isStale(request) }
    const related = await RelatedTasks.forCall(context, scope, call).load([read.task])
    return { deadLetter: toWire(read, related, request.view !== 'VIEW_BASIC') }
  },

  async RedriveDeadLetter(context, request, call) {
    const v = new Violations()
    const { requestHash, expectedVersion: etag } = buildCommandGuards(context, v, 'retry', request)
    const name = locateTask(context, v, request)
    const { overrides, scheduleTime } = request
    const fireAtMs = parseDueTime(
      { scheduleTime },
      { violations: v, path: '', ...readRequestTime(context) },
    )
    await admitOverrides(context, v, { ...name, overrides }, call)
    context.quotas.admitChanges(name.namespace)
    const isTimeChosen = scheduleTime === null ? undefined : true
    const retry = { type: 'RetryTask', key: name.key, fireAtMs, isTimeChosen, requestHash } as const
    for (let attempt = 1; ; attempt += 1) {
      let command: Command = { ...retry, expectedVersion: etag }
      const warnings: Output<'Warning'>[] = []
      if (overrides !== null) {
        const { task } = await readTask(context, request, call)
        assertOverridesFit(task.definition, overrides)
        const definition = withOverrides(task.definition, overrides)
        const renewsKey = overrides.newIdempotencyKey || undefined
        command = { ...retry, expectedVersion: etag || task.version, definition, renewsKey }
        if (renewsKey) warnings.push(...warnOfDroppedSignals('overrides.new_idempotency_key', task))
      }
      const written = await writeTask(context, name, command, call)
      const lostRace = isRefused(written.outcome, 'VERSION_MISMATCH') && etag === 0
      if (lostRace && attempt < updateTriesMax) continue
      warnings.push(...listContentWarnings('overrides.payload', written.task))
      return { task: buildChangeReply(written).task, warnings }
    }
  },
}

function toWire(found: FoundTask, related: RelatedTasks, full: boolean): Output<'DeadLetter'> {
  const { task } = found
  const wire = foundToWire(found, full)
  const newest = full ? task.attempts.toReversed() : []
  const success = isKnownDone(task) ? findUncountedSuccess(task) : undefined
  const copies = related.listOthers(task).filter((other) => compareAge(other, task) > 0)
  const superseder = related.findSuperseder(task)
  return {
    task: wire,
    reason: wire.deadLetterReason,
    deadLetterTime: toTimestamp(task.endedAtMs),
    attempts: newest.map((attempt) => attemptToWire(task, attempt, true)),
    expireTime: wire.expireTime,
    lateSuccessTime: toTimestamp(success?.lateSuccessAtMs ?? 0),
    copies: copies.map((copy) => ({
      taskId: idOf(copy.key),
      state: `TASK_STATE_${stateAt(copy, found.clockMs)}`,
    })),
    supersededBy: superseder === undefined ? '' : idOf(superseder.key),
    settled: superseder?.outcome === 'SUCCEEDED',
    callerMovedOn: hasCallerMovedOn(related, task),
    mayHaveCompensated: mayHaveCompensated(related, task),
    hazard: null,
  }
}
