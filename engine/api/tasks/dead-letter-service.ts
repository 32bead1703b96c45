// Implements the methods of QueueService that list, read and redrive dead letters. A dead letter is
// a FAILED task, and redriving it starts it again.

import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { attemptToWire } from '#engine/shard/task-output'
import { compareAge, findUncountedSuccess, idOf, isKnownDone, stateAt } from '#machine'
import { namePatterns } from '#proto'
import type { Methods } from '../request/methods.ts'
import { checkPaging, fingerprint } from '../request/paging.ts'
import { isStale, onEveryShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import { merge, readToken, toShardCursor, writeToken } from './reads/dead-letter-order.ts'
import { parseTaskFilter } from './reads/filter-input.ts'
import { resolveFilter } from './reads/filter-resolution.ts'
import { redriveById } from './redrive-call.ts'
import {
  type FoundTask,
  foundToWire,
  notFound,
  readTask,
  type TaskContext,
} from './calls/task-calls.ts'
import { RelatedTasks } from './reads/related-tasks.ts'
import { findHazard } from './reads/repair-hazards.ts'
import { hasCallerMovedOn, mayHaveCompensated } from './reads/step-repairs.ts'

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
    const nowMs = context.clock.wallMs()
    const related = await onEveryShard(context, call, (shard) => {
      const tasks = page.filter(({ position }) => position.shard === shard).map(({ task }) => task)
      return RelatedTasks.forCall(context, { namespace, shard, stale }, call).load(tasks)
    })
    return {
      deadLetters: page.map(({ position: { shard }, ...found }) =>
        toWire({ ...found, shard }, related[shard - 1] as RelatedTasks, { full, nowMs }),
      ),
      nextPageToken: next === undefined ? '' : writeToken(next, name, context.shardCount()),
    }
  },

  async GetDeadLetter(context, request, call) {
    const read = await readTask(context, request, call)
    if (read.task.state !== 'FAILED') throw notFound(`${read.key} among the dead letters`)
    const scope = { ...read, stale: isStale(request) }
    const related = await RelatedTasks.forCall(context, scope, call).load([read.task])
    const full = request.view !== 'VIEW_BASIC'
    return { deadLetter: toWire(read, related, { full, nowMs: context.clock.wallMs() }) }
  },

  RedriveDeadLetter: redriveById,
}

function toWire(
  found: FoundTask,
  related: RelatedTasks,
  { full, nowMs }: { readonly full: boolean; readonly nowMs: number },
): Output<'DeadLetter'> {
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
    hazard: findHazard(related, task, nowMs) ?? null,
  }
}
