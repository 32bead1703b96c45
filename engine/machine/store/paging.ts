// The operations by which a replica keeps part of its timers and due tasks on disk
// (engine/shard/backlog/). None of them changes replicated state.

import type { Command, CommandBatch } from '../command.ts'
import { releaseHeld } from '../dispatch/leader-view.ts'
import { enqueueTask } from '../dispatch/queue-assignment.ts'
import { backlogWaitList, orderWaitList } from '../dispatch/wait-list.ts'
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

/** A retry with an ordering key stays in memory, as it blocks even before it is due (ORDER-8). */
export function mayWaitOnDisk({ kind, extra }: DueRow): boolean {
  return kind === 'FIRE' && extra?.turn?.isBetween !== true
}

export function createPaging(state: State): Paging {
  const { timers, ready, order } = state
  const sumBytes = (count: number, heavyCount: number): number =>
    (count - heavyCount) * dueTaskBytes.light + heavyCount * dueTaskBytes.heavy
  return {
    unreadTasks: timers.unreadTasks,
    removals: { RETENTION: timers.unreadRemovals, RESERVATION: timers.unreadReservations },
    fireWheel: timers.fire,
    removalWheels: { RETENTION: timers.removal, RESERVATION: timers.expiry },
    estimateWheelBytes: () => sumBytes(timers.fire.size, timers.fire.heavyCount),
    estimateQueuedBytes() {
      const count = ready.size + ready.heldSize
      const bytes = sumBytes(count, count - ready.countUnkeyedBelow(workLane))
      // Neither a retry with an ordering key nor the task behind it can go to the disk.
      return bytes - 2 * order.betweenCount * dueTaskBytes.heavy
    },
    addUnread(row) {
      if (differsFromRecord(state, row)) return
      timers.set(row)
      if (row.kind === 'RETENTION') timers.unreadRemovals.valid.add(row.number)
      if (row.kind === 'RESERVATION') timers.unreadReservations.valid.add(row.number)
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
      if (order.unreadUntilMs > 0 && frontier.dueMs >= order.unreadUntilMs) {
        order.unreadUntilMs = 0
        releaseHeld(state, backlogWaitList, Infinity)
      }
      // The due counts can cover only whole milliseconds.
      if (frontier.number === 0) adoptCounts(state, counts, frontier.dueMs)
    },
    setGate(gate: BacklogGate | undefined) {
      state.gate = gate
      ready.onLeave = gate && ((key) => gate.noteLeft(key))
    },
    noteUnreadOrder({ dueMs }) {
      order.unreadUntilMs = dueMs + 1
    },
    lacksOrderFor: (batch) => order.unreadUntilMs > 0 && mayGrantInOrder(state, batch),
    setStoredOrder(findFirst) {
      order.findStored = findFirst
    },
    leaveOrderToDisk(row, isHead) {
      const { key, number, extra } = row
      if (extra?.turn === undefined || differsFromRecord(state, row)) return
      order.remove(row)
      if (isHead || !ready.has(key)) return
      // The task's turn may have come since the flush began.
      const isHeld = ready.waitListOf(key) === orderWaitList
      if (isHeld || order.isBehind(extra.turn, number, state.clockMs)) ready.leave(key)
    },
    countComing: (key) => state.gate?.countComing(key) ?? 0,
    countBehindHeads: () => state.gate?.countBehindHeads() ?? 0,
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

/** A granted task may have an ordering key already, or get one within the entry. */
function mayGrantInOrder({ tasks }: State, { commands }: CommandBatch): boolean {
  const granted = commands.flatMap((one) => (one.type === 'GrantLeases' ? one.keys : []))
  if (granted.length === 0) return false
  const hasKey = (key: string): boolean =>
    tasks.read(key)?.definition.extra?.orderingKey !== undefined
  const addsKey = (one: Command): boolean => {
    if (!('definition' in one) || one.definition?.extra?.orderingKey === undefined) return false
    // A dedupe key lets a command edit another task, but only one with the same ordering key.
    return granted.includes(one.key)
  }
  return granted.some(hasKey) || commands.some(addsKey)
}

/** Moves the bound of the due counts without a scan, which takes minutes for a large backlog. */
function adoptCounts({ dueCounts, tasks }: State, flushed: DueCounts, untilMs: number): void {
  if (dueCounts.changedInScan !== undefined || dueCounts.untilMs >= untilMs) return
  dueCounts.replaceWith(flushed, untilMs)
  for (const { key, stored, removeDue, record } of tasks.listDirty()) {
    if (stored !== undefined && removeDue?.kind === 'FIRE' && removeDue.dueMs < untilMs) {
      const queue = siblingKey(key, stored.definition.queue)
      dueCounts.adjust(queue, removeDue.dueMs, stored.state === 'RETRYING', -1)
    }
    if (record !== undefined) dueCounts.track(record, 1)
  }
}
