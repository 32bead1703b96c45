// Puts one group back. That takes several calls: the parent is created open, its members are added,
// and the groups are sealed from the inside out. Every call can be repeated, and the parent cannot
// run before the last one. So a second undelete finishes the work of one that was interrupted.

import type { GroupMember, TaskCandidate } from '#engine'
import { apiCodec } from '#proto'
import type { TaskValidator } from './task-validator.ts'
import {
  catchRefusal,
  Refusal,
  splitIntoBatches,
  type UndeleteRun,
  type Verdict,
} from './undelete-run.ts'

const childrenPerCallMax = 500

export async function undeleteGroup(
  run: UndeleteRun,
  group: TaskCandidate,
  validator: TaskValidator,
  { isResumed = false, note = 'an earlier undelete had left it open' },
): Promise<Verdict> {
  const { session, moment, isDryRun } = run
  const { id, members = [] } = group
  const task = moment.tasks.buildTask(group)
  const { policy, isSealed } = moment.tasks.describeGroup(group)
  // Check all members first, so that a missing queue does not leave half of a group running.
  let refusal = await validator.check(task)
  for (const { child } of buildMembers(run, group)) {
    refusal ??= await validator.check(child.task ?? {})
  }
  if (refusal !== undefined) return { id, result: 'failed', detail: refusal.message }
  const detail = `a group of ${members.length} tasks; ${note}`
  if (isDryRun) {
    return { id, result: isResumed && !isSealed ? 'exists' : 'undeleted', detail }
  }
  // The request id shows whether an open group with this id is ours, or one of the application's.
  const requestId = `undelete-${group.incarnation}`
  const request = { task, policy, leaveOpen: true }
  const created = await catchRefusal(session.call('CreateGroup', request, { requestId }))
  if (created instanceof Refusal) {
    const exists = created.code === 'TASK_EXISTS'
    return { id, result: exists ? 'exists' : 'failed', detail: exists ? '' : created.message }
  }
  if (created.task === null) {
    const why = 'it was put back and deleted again just now; try again in some minutes'
    return { id, result: 'failed', detail: why }
  }
  const addedCount = await catchRefusal(addMembers(run, group, isSealed))
  if (addedCount instanceof Refusal) {
    const remedy = 'the group stays open until you fix that and run this again'
    return { id, result: 'failed', detail: `${addedCount.message}; ${remedy}` }
  }
  if (isResumed && !isSealed && addedCount === 0) return { id, result: 'exists', detail: 'PENDING' }
  return { id, result: 'undeleted', detail }
}

function* buildMembers({ moment }: UndeleteRun, { shard, members = [] }: TaskCandidate) {
  for (const key of members) yield moment.tasks.buildMember({ shard, key })
}

/** Adds the members and seals the groups. Returns the number of members that were missing. */
async function addMembers(run: UndeleteRun, group: TaskCandidate, isSealed: boolean) {
  const { call, namespace } = run.session
  const codec = apiCodec('Child')
  const measure = ({ child }: GroupMember): number => codec.encode(child).length
  const sealed = isSealed ? [group.id] : []
  let addedCount = 0
  for (const batch of splitIntoBatches(buildMembers(run, group), childrenPerCallMax, measure)) {
    for (const [taskId, siblings] of Map.groupBy(batch, ({ parentId }) => parentId)) {
      const children = siblings.map(({ child }) => child)
      addedCount += (await call('AddChildren', { namespace, taskId, children })).addedCount
    }
    sealed.push(...batch.filter((member) => member.isSealed).map((member) => member.id))
  }
  for (const taskId of sealed.toReversed()) {
    await call('AddChildren', { namespace, taskId, seal: true })
  }
  return addedCount
}
