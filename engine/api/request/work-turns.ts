// Limits how many calls of each costly read run at once. A list collects pages from every shard, and
// a forecast their counts, so a few dozen of them together could fill a small node's heap.
//
// Each method has turns of its own, so that slow forecasts hold up no list.
//
// A forecast takes seconds on a small node, so most of twenty would reach their deadlines in the line.
// But people mostly ask for the same one, such as the dashboard's. Equal requests that wait therefore
// share one turn and its answer. None joins a forecast that has begun, since that may be outdated.

import type { Clock } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import { Turns } from '#engine/kernel/load/turns'
import { readHeapBytes } from '#engine/kernel/memory-plan'
import type { CallContext } from './context.ts'
import { propertiesOf } from './method-table.ts'
import type { Handler, Handlers } from './methods.ts'

const forecastPath = 'ScheduleService/GetForecast'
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
    const takeTurn = async ({ timeoutMs }: CallContext): Promise<void> => {
      if (await turns.take(timeoutMs * waitingShare)) return
      const cause = `this node has memory for ${count} at a time, and others came first`
      throw overloaded('memory', `${path} got no turn: ${cause}; try again`, 1_000)
    }
    const work: Handler = async (request, call) => {
      try {
        return await handle(request, call)
      } finally {
        turns.release()
      }
    }
    const waiting = new Map<string, Promise<object>>()
    const limited: Handler = (request, call) => {
      if (turns.tryTake()) return work(request, call)
      if (path !== forecastPath) return takeTurn(call).then(() => work(request, call))
      // The first caller's deadline holds for all, so an impatient one shares only with its like.
      const key = JSON.stringify([request, Math.round(call.timeoutMs / 1_000)])
      return waiting.getOrInsertComputed(key, async () => {
        await takeTurn(call).finally(() => waiting.delete(key))
        return await work(request, call)
      })
    }
    return [path, limited]
  })
  return Object.fromEntries(entries)
}

/** Returns undefined if the method needs no turn. */
function findHeapBytesPerCall(path: string): number | undefined {
  if (path === forecastPath) return heapBytesPerCall.forecast
  if (path === 'TaskService/BatchGetTasks') return heapBytesPerCall.page
  const { effect, rule } = propertiesOf(path)
  // What workers list is small, and their jobs depend on it.
  return effect === 'list' && rule.role !== 'ROLE_WORKER' ? heapBytesPerCall.page : undefined
}
