// Limits how many calls of each costly read run at once. A list collects pages from every shard, and
// a forecast their counts, so a few dozen of them together could fill a small node's heap.
//
// Each method has turns of its own, so that slow forecasts hold up no list.

import type { Clock } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import { Turns } from '#engine/kernel/load/turns'
import { readHeapBytes } from '#engine/kernel/memory-plan'
import { propertiesOf } from './method-table.ts'
import type { Handler, Handlers } from './methods.ts'

const mebibyte = 2 ** 20
/** A node runs one call of a method for each such amount of its heap. */
const heapBytesPerCall = { forecast: 128 * mebibyte, page: 32 * mebibyte } as const
/** A call waits for at most this share of its time, and needs the rest for its work. */
const waitingShare = 0.75

export function withWorkTurns(
  handlers: Handlers,
  clock: Clock,
  heapBytes: number = readHeapBytes(),
): Handlers {
  const entries = Object.entries(handlers).map(([path, handle]): [string, Handler] => {
    const bytes = findHeapBytesPerCall(path)
    if (bytes === undefined) return [path, handle]
    const count = Math.max(1, Math.floor(heapBytes / bytes))
    const turns = new Turns(clock, count)
    const limited: Handler = async (request, call) => {
      if (!turns.tryTake() && !(await turns.take(call.timeoutMs * waitingShare))) {
        const cause = `this node has memory for ${count} at a time, and others came first`
        throw overloaded('memory', `${path} got no turn: ${cause}; try again`, 1_000)
      }
      try {
        return await handle(request, call)
      } finally {
        turns.release()
      }
    }
    return [path, limited]
  })
  return Object.fromEntries(entries)
}

/** Returns undefined if the method needs no turn. */
function findHeapBytesPerCall(path: string): number | undefined {
  if (path === 'ScheduleService/GetForecast') return heapBytesPerCall.forecast
  if (path === 'TaskService/BatchGetTasks') return heapBytesPerCall.page
  const { effect, rule } = propertiesOf(path)
  // What workers list is small, and their jobs depend on it.
  return effect === 'list' && rule.role !== 'ROLE_WORKER' ? heapBytesPerCall.page : undefined
}
