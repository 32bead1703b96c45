// Redrives one dead letter by its id, for both RetryTask and RedriveDeadLetter. The task is read and
// checked first (HAZARD-1), and the write applies only to the version that was checked.

import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import type { RetryTask } from '#machine'
import type { CallContext } from '../request/context.ts'
import type { RequestOf } from '../request/methods.ts'
import { buildCommandGuards, isRefused } from '../request/shard-calls.ts'
import { listContentWarnings } from './input/content-warnings.ts'
import { parseDueTime, readRequestTime } from './input/task-input.ts'
import { admitOverrides, assertOverridesFit, withOverrides } from './input/task-overrides.ts'
import { RelatedTasks } from './reads/related-tasks.ts'
import { assertRepairIsSafe } from './reads/repair-hazards.ts'
import { warnOfDroppedSignals } from './calls/signal-warnings.ts'
import {
  buildChangeReply,
  locateTask,
  readTask,
  type TaskContext,
  updateTriesMax,
  writeTask,
} from './calls/task-calls.ts'

export async function redriveById(
  context: TaskContext,
  request: RequestOf<'RetryTask'> & Partial<RequestOf<'RedriveDeadLetter'>>,
  call: CallContext,
): Promise<Output<'RedriveDeadLetterResponse'>> {
  const v = new Violations()
  const { requestHash, expectedVersion: etag } = buildCommandGuards(context, v, 'retry', request)
  const name = locateTask(context, v, request)
  const { overrides = null, scheduleTime, force } = request
  const time = { violations: v, path: '', ...readRequestTime(context) }
  const fireAtMs = parseDueTime({ scheduleTime }, time)
  await admitOverrides(context, v, { ...name, overrides }, call)
  context.quotas.admitChanges(name.namespace)
  const isTimeChosen = scheduleTime === null ? undefined : true
  const retry = { type: 'RetryTask', key: name.key, fireAtMs, isTimeChosen, requestHash } as const
  const renewsKey = overrides?.newIdempotencyKey || undefined
  for (let attempt = 1; ; attempt += 1) {
    const { task } = await readTask(context, request, call)
    const expectedVersion = etag || task.version
    // The shard answers a repeated request, a stale etag and a task that is no dead letter.
    const isRepeated = task.requests.some(({ hash }) => hash === requestHash)
    if (!force && !isRepeated && task.state === 'FAILED' && expectedVersion === task.version) {
      const related = await RelatedTasks.forCall(context, name, call).load([task])
      const atMs = Math.max(fireAtMs, context.clock.wallMs())
      assertRepairIsSafe(related, task, { atMs, hasNewKey: renewsKey === true })
    }
    let command: RetryTask = { ...retry, expectedVersion }
    if (overrides !== null) {
      assertOverridesFit(task.definition, overrides)
      command = { ...command, definition: withOverrides(task.definition, overrides), renewsKey }
    }
    const written = await writeTask(context, name, command, call)
    const lostRace = isRefused(written.outcome, 'VERSION_MISMATCH') && etag === 0
    if (lostRace && attempt < updateTriesMax) continue
    const warnings = [
      ...(renewsKey ? warnOfDroppedSignals('overrides.new_idempotency_key', task) : []),
      ...listContentWarnings('overrides.payload', written.task),
    ]
    return { task: buildChangeReply(written).task, warnings }
  }
}
