// Converts the state machine's refusals about groups (a parent task and its children) to API errors
// that explain the cause and the fix.

import { SchedulerError } from '#engine/kernel/errors'
import { type GroupFault, idOf, limits, type Outcome } from '#machine'

/**
 * The message for each refusal. It follows the name of a child's field if `field` is given, and the
 * name of the task otherwise.
 */
const sentences: Readonly<Record<GroupFault, readonly [sentence: string, field?: string]>> = {
  NO_GROUP: ['is not a group; create it with CreateGroup, or give the lease_token of its attempt'],
  SEALED: ['is sealed and takes no new children; leave a group open until all are added'],
  ORDERED: ['has an ordering key, which its children would hold up; create a group beside it'],
  CANCELLED_ABOVE: ['belongs to a group that was cancelled; create a new task'],
  TOO_DEEP: [
    `would make its family more than ${limits.familyDepthMax} levels deep; create a new group`,
  ],
  TOO_MANY_CHILDREN: [`would have more than ${limits.childrenMax} children; split the group`],
  STILL_FAILING: [
    'would fail again at once; redrive the failed tasks that it waited for and it resumes ' +
      'automatically, or use RunTask to run it despite failed or cancelled tasks',
  ],
  STILL_NEEDED: ['is still needed'],
  INCOMPLETE: ['needs records of its group that have been removed; only the archive has them'],
  CHILDREN_REMOVED: [
    'cannot continue, because a copy has taken over its work and its finished children have ' +
      'expired since; redrive the children that are left, or create a new task to repeat it all',
  ],
  TOO_MANY_EDGES: [
    `makes more than ${limits.edgesPerParentMax} dependencies among these siblings; ` +
      'let a handler start the tasks that follow it',
    'after',
  ],
  NAME_TAKEN: [
    'is that of a child with another target, payload or predecessors; name each child after what ' +
      'it works on, or set if_exists to KEEP',
    'name',
  ],
  OTHER_JOB: ['is that of a child of another job; put the name of the job into it', 'name'],
  LEFTOVER: ['is that of a child of an earlier task with this id', 'name'],
  NO_PREDECESSOR: ['names a sibling that does not exist yet; add that one first', 'after'],
  AFTER_DEADLINE: ["is not before the group's deadline; raise its timeout", 'task.schedule_time'],
}

/** Builds the error for a refused command, or returns undefined if it is not about groups. */
export function toGroupError(
  { fault, position, heldBy, otherHandler }: Extract<Outcome, { ok: false }>,
  key: string,
): SchedulerError | undefined {
  if (fault === undefined) return undefined
  const [sentence, name] = sentences[fault]
  const named = otherHandler ? sentence.replace('another job', `the job ${otherHandler}`) : sentence
  const description = fault === 'LEFTOVER' ? sentence + adviseOnLeftover(heldBy) : named
  const metadata = { task: key, rule: fault }
  if (name !== undefined) {
    const field = `children[${position}].${name}`
    const details = { metadata, violations: [{ field, description }] }
    return new SchedulerError('INVALID_ARGUMENT', `${field}: ${description}`, details)
  }
  const dependent = heldBy === undefined ? '' : describeDependent(heldBy, key)
  const message = `task ${key} ${description}${dependent}`
  return new SchedulerError('GROUP_REFUSED', message, { metadata })
}

/**
 * Explains why an earlier group's child still exists. `keeper` is the task that prevents its
 * deletion, if the shard has named one.
 */
function adviseOnLeftover(keeper: string | undefined): string {
  const task = keeper === undefined ? 'a task of that group' : `task ${idOf(keeper)}`
  return (
    `, which stays because ${task} still has work to do or is a dead letter; let it end, delete ` +
    'it if it has failed, or choose another id'
  )
}

function describeDependent(keeper: string, key: string): string {
  if (keeper === key) return ' by its children; cancel it or them, and wait until they have ended'
  return ` by task ${idOf(keeper)}; it stays until that is completed, cancelled or deleted`
}
