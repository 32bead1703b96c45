// The operations by which a replica keeps part of its timers and due tasks on disk
// (engine/shard/backlog/). None of them changes replicated state.

import { enqueueTask } from '../dispatch/queue-assignment.ts'
import { backlogWaitList, waitListKey } from '../dispatch/wait-list.ts'
import type { BacklogGate, DueRow, Paging } from '../machine.ts'
import { siblingKey } from '../qualified-name.ts'
import type { DueCounts } from '../records/due-counts.ts'
import type { State } from '../state.ts'
import { workLane } from '../tasks/task-rules.ts'
import { differsFromRecord } from '../timers/clock.ts'
import { trimSpans } from '../timers/positions.ts'
import { isHeavyTimer } from '../timers/timing-wheel.ts'

/** The heap that a due task takes on a leader. A heavy one may need a line of its own. */
export const dueTaskBytes = { light: 400, heavy: 1_500 } as const

export function estimateDueBytes(timer: DueRow): number {
  return isHeavyTimer(timer) ? dueTaskBytes.heavy : dueTaskBytes.light
}

/** Tasks with an ordering key stay in memory, because `apply` checks their order (ORDER-8). */
export function mayWaitOnDisk({ kind, extra }: DueRow): boolean {
  return kind === 'FIRE' && extra?.turn === undefined
}

export function createPaging(state: State): Paging {
  const { timers, ready } = state
  const sumBytes = (count: number, heavyCount: number): number =>
    (count - heavyCount) * dueTaskBytes.light + heavyCount * dueTaskBytes.heavy
  return {
    unreadTasks: timers.unreadTasks,
    unreadRemovals: timers.unreadRemovals,
    fireWheel: timers.fire,
    removalWheel: timers.removal,
    estimateWheelBytes: () => sumBytes(timers.fire.size, timers.fire.heavyCount),
    estimateQueuedBytes() {
      const count = ready.size + ready.heldSize - ready.heldCount(waitListKey({ type: 'order' }))
      // The first task of each ordering key cannot go to the disk either.
      const bytes = sumBytes(count, count - ready.countUnkeyedBelow(workLane))
      return bytes - state.order.keyCount * dueTaskBytes.heavy
    },
    addUnread(row) {
      if (differsFromRecord(state, row)) return
      timers.set(row)
      if (row.kind === 'RETENTION') timers.unreadRemovals.valid.add(row.number)
    },
    countWaiting() {
      const counts = new Map(ready.waitLists().map((list) => [list, ready.heldCount(list)]))
      for (const { proxy, count } of state.gate?.listHidden() ?? []) {
        const list = ready.waitListOf(proxy)
        if (list !== undefined) counts.set(list, (counts.get(list) ?? 0) + count)
      }
      return counts
    },
    setFrontier(frontier, counts) {
      timers.frontier = frontier
      trimSpans(timers.unreadTasks, frontier)
      // The due counts can cover only whole milliseconds.
      if (frontier.number === 0) adoptCounts(state, counts, frontier.dueMs)
    },
    setGate(gate: BacklogGate | undefined) {
      state.gate = gate
      ready.onLeave = gate && ((key) => gate.noteLeft(key))
    },
    isStale: (row) => differsFromRecord(state, row),
    isQueued: (key) => ready.has(key) && ready.waitListOf(key) !== backlogWaitList,
    weightOf: (queue, key) => ready.weightOf(queue, key),
    turnMsOf: (key) => state.gate?.turnMsOf(key) ?? 0,
    findHostWaitStartMs: (task) => state.gate?.findHostWaitStartMs(task) ?? Infinity,
    listHidden: () => state.gate?.listHidden() ?? [],
    listUnreadJobs: (queue) => state.gate?.listUnreadJobs(queue) ?? [],
    findUnreadPriority: (list, lowest) => state.gate?.findUnreadPriority(list, lowest) ?? lowest,
    findProxy: (task) => state.gate?.findProxy(task) ?? task.key,
    admit(task) {
      if (ready.waitListOf(task.key) === backlogWaitList) ready.unhold(task.key)
      enqueueTask(ready, task)
    },
    evict: (key) => ready.leave(key),
  }
}

/** Moves the bound of the due counts without a scan, which takes minutes for a large backlog. */
function adoptCounts({ dueCounts, tasks }: State, flushed: DueCounts, untilMs: number): void {
  if (dueCounts.isScanning || dueCounts.untilMs >= untilMs) return
  dueCounts.replaceWith(flushed, untilMs)
  for (const { key, stored, removeDue, record } of tasks.listDirty()) {
    if (stored !== undefined && removeDue?.kind === 'FIRE' && removeDue.dueMs < untilMs) {
      const queue = siblingKey(key, stored.definition.queue)
      dueCounts.adjust(queue, removeDue.dueMs, stored.state === 'RETRYING', -1)
    }
    if (record !== undefined) dueCounts.track(record, 1)
  }
}
