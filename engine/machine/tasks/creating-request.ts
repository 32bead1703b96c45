// Identifies the request that created a task. A webhook's stamp is made from it, so that a request
// that is repeated after its task was removed counts as a repeat at the receiver (RECEIVER-15).
//
// Usually that is the request of version 1 in the task's `requests`, which costs nothing more. The
// hash is stored separately only for a replacement, for a child, and before updates displace it.
// Jobs keep it too, because their children may be webhooks.

import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { TaskExtra, TaskRecord } from '../records/records.ts'
import { addExtra, type State } from '../state.ts'

/** A task that no request has created, such as a run, a callback or a copy, has none. */
export function findCreationHash({ extra, requests }: TaskRecord): number | undefined {
  return extra?.creationHash ?? requests.find(({ version }) => version === 1)?.hash
}

/** Returns the field that stores the hash, unless there is none or the level forbids it. */
export function buildCreationField(
  state: State,
  creationHash: number | undefined,
): Pick<TaskExtra, 'creationHash'> | undefined {
  if (!creationHash) return undefined
  return isRuleActive(state, 'creatingRequestsAreKept') ? { creationHash } : undefined
}

/** Call it inside `changeTask`, before a request is added that may displace the oldest one. */
export function keepCreationHash(state: State, task: TaskRecord): void {
  if (task.requests.length < limits.idempotencyRecordsMax) return
  const field = buildCreationField(state, findCreationHash(task))
  if (field !== undefined) addExtra(task, field)
}
