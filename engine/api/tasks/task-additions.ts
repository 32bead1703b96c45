// Finds out what the tasks of a call would really add. It costs a read for each, so it is asked
// only after a quota or a draining queue has refused the call as a whole.

import {
  type DigestRoom,
  hasEnded,
  isWaiting,
  measureRoom,
  placeEvent,
  requestName,
} from '#machine'
import type { CallContext, ShardContext } from '../request/context.ts'
import { readShard } from '../request/shard-calls.ts'
import type { NewTask } from './new-task.ts'
import type { TaskReferences } from './task-defaults.ts'

/** A duplicate goes into a task that exists, so it adds bytes but no task. */
type Addition = TaskReferences & { readonly isDuplicate: boolean }

/** Repeated requests add nothing, and are left out. */
export async function findAdditions(
  context: ShardContext,
  tasks: readonly NewTask[],
  call: CallContext,
): Promise<Addition[]> {
  const found = await Promise.all(tasks.map((task) => lookUp(context, task, call)))
  // Earlier events of the same call fill a digest too.
  const rooms = new Map<string, DigestRoom>()
  return found.flatMap(({ task: { command, origin }, own, holder, isRepeated }) => {
    const add = (isDuplicate: boolean): Addition[] => [{ ...origin.references, isDuplicate }]
    if (isRepeated) return []
    if (own !== undefined) {
      return command.type === 'CreateTask' && command.replaces === true ? add(!hasEnded(own)) : []
    }
    if (command.type === 'CollectEvent') {
      const { key } = command.reservation
      const room = placeEvent(rooms.get(key) ?? measureRoom(holder), command)
      rooms.set(key, room)
      return add(room.fits)
    }
    // An edit that comes too late for the holder becomes a task of its own.
    const mayFollow = command.reservation?.onConflict === 'DEBOUNCE'
    return add(holder !== undefined && (!mayFollow || isWaiting(holder)))
  })
}

async function lookUp(context: ShardContext, task: NewTask, call: CallContext) {
  const { type, key, requestHash, reservation } = task.command
  // A request that went into another task has left no record of its own, but a reservation.
  const scope = type === 'CollectEvent' ? key : (reservation?.key ?? key)
  const dedupeKeys = [requestName(scope, requestHash), ...(reservation ? [reservation.key] : [])]
  const answer = await readShard(context, task.name.shard, { tasks: [key], dedupeKeys }, call)
  const [own, , holder] = answer.tasks
  return { task, own, holder, isRepeated: answer.areReserved?.[0] === true }
}
