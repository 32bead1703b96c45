// Works out which tasks of a create request would really be new, as opposed to retries or
// duplicates. That costs a read per task, so it is done only after a quota or a draining queue has
// refused the whole request. A "holder" is the existing task that has the same dedupe key.

import {
  buildJobDedupeKey,
  chooseDedupeKey,
  type DigestRoom,
  hasEnded,
  isWaiting,
  measureRoom,
  placeEvent,
  buildRequestKey,
} from '#machine'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import { readShard } from '#engine/api/request/shard-calls'
import type { NewTask } from './new-task.ts'
import type { TaskReferences } from './task-defaults.ts'

/** The load that a task adds. A duplicate merges into an existing task, so it adds only bytes. */
type Addition = TaskReferences & { readonly isDuplicate: boolean }

/** Returns what each task would add. Retries of earlier requests add nothing and are omitted. */
export async function findAdditions(
  context: ShardContext,
  tasks: readonly NewTask[],
  call: CallContext,
): Promise<Addition[]> {
  const found = await Promise.all(tasks.map((task) => lookUp(context, task, call)))
  // Track the room left in each digest (a task that collects events), since earlier events of this
  // request use some of it.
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
    // A debounced request becomes a new task if the holder is no longer waiting.
    const mayFollow = command.reservation?.onConflict === 'DEBOUNCE'
    return add(holder !== undefined && (!mayFollow || isWaiting(holder)))
  })
}

async function lookUp(context: ShardContext, task: NewTask, call: CallContext) {
  const { type, key, definition, requestHash, reservation } = task.command
  // A request that was merged into another task has no task of its own. Its retry is recognised by
  // the reservation that it left under its request hash.
  const scope = type === 'CollectEvent' ? key : (reservation?.key ?? key)
  const handler = definition.extra?.handler ?? ''
  const forms = reservation ? [reservation.key, buildJobDedupeKey(reservation.key, handler)] : []
  const dedupeKeys = [buildRequestKey(scope, requestHash), ...forms]
  const answer = await readShard(context, task.name.shard, { tasks: [key], dedupeKeys }, call)
  const [own, , ...holders] = answer.tasks
  const findHolder = (form: string) => holders[forms.indexOf(form)]
  const wanted = { definition, isJob: task.isJob && type === 'CreateTask' }
  const holder = reservation && findHolder(chooseDedupeKey(wanted, reservation.key, findHolder))
  return { task, own, holder, isRepeated: answer.areReserved?.[0] === true }
}
