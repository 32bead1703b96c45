// Presents what every replica keeps of its due tasks to the rule in memory-rule.ts.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { LaneStorage } from '#engine/dispatch/lanes/fair-queue'
import { queueOfOrigin } from '#engine/dispatch/lanes/origin'
import type { MemoryAccount, MemoryPool } from '#machine'

/** Evicted tasks remain in the due index. Those in the timing wheel are newer, so they go first. */
export function createTaskPool({ lanes, machine }: DueTasks): MemoryPool {
  const { timers } = machine.paging
  return {
    listAccounts: () => timers.accounts.budgeted.list(),
    // Nobody counts the timers on disk.
    countWanted: ({ state, count }) => (state === 'complete' ? count : Infinity),
    evict(counts) {
      timers.evict(counts)
      lanes.memory.evict(counts, lanes.storage, (id) => lanes.leave(lanes.ids.keyOf(id)))
    },
  }
}

/** Evicted fairness keys share one turn, so none of their tasks has to wait for memory. */
export function createKeyPool({ keyedFlows }: LaneStorage): MemoryPool {
  const mergers = new WeakMap<MemoryAccount, (count: number) => void>()
  return {
    listAccounts: () =>
      Array.from(keyedFlows, (flow) => {
        const account: MemoryAccount = {
          queue: queueOfOrigin(flow.origin),
          handler: '',
          lane: 0,
          key: undefined,
          // The last key cannot be freed.
          count: flow.keys.size - 1,
          share: Infinity,
          state: 'complete',
        }
        mergers.set(account, (count) => flow.lane.mergeKeys(flow, count + 1))
        return account
      }),
    countWanted: ({ count }) => count,
    evict: (counts) => counts.forEach((count, account) => mergers.get(account)?.(count)),
  }
}
