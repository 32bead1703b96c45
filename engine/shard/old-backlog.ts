// Decides which part of the due index the next start may load in the background (WHEEL-9). Each
// flush stores the answer in the meta row, so it always describes the rows beside it. It is no part
// of the replicated state. A build that does not know the field leaves it out as soon as it changes
// any row.

import { shardsSince } from '#base/feature-levels'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { DueCounts, Machine, OldBacklog } from '#machine'

/** A queue whose tasks start within this time has no backlog, and does not wait after a start. */
const ageMsMin = 5_000
/** Each early time costs a start one read, and each flush nine bytes. */
export const earlyTimesMax = 512

/** Returns whether the shard has so many due tasks that a start should not wait for them. */
export function hasLargeBacklog(due: DueTasks, tasksMin: number): boolean {
  return due.machine.paging.timers.isLoadingBacklog || due.countDue() >= tasksMin
}

interface Circumstances {
  readonly previous: OldBacklog | undefined
  readonly nowMs: number
  /** The size from which a backlog is large. */
  readonly tasksMin: number
}

/** The answer may be stored only with the changes that a flush takes in the same turn. */
export function findOldBacklog(
  due: DueTasks,
  { previous, nowMs, tasksMin }: Circumstances,
): OldBacklog | undefined {
  const { machine } = due
  const { dueCounts } = machine
  // After a start, the due tasks of a follower are still in its wheel.
  const isUncollected = previous !== undefined && due.countListed() >= tasksMin
  if (!isUncollected && !hasLargeBacklog(due, tasksMin)) return undefined
  // Only complete counts show which queues have old tasks. Until then, the last answer holds.
  if (
    dueCounts.untilMs === 0 ||
    dueCounts.changedInScan !== undefined ||
    machine.paging.order.unread
  ) {
    return previous && exemptNeededTimers(machine, previous)
  }
  const maintenanceMs = machine.paging.timers.findFirstMaintenanceMs()
  const untilMs = Math.min(dueCounts.untilMs, Math.floor(nowMs) - ageMsMin, maintenanceMs)
  const whole = { untilMs, queues: [], earlyMs: [] }
  const old = dueCounts.listTimesBefore(untilMs)
  const backlog = exemptNeededTimers(machine, exemptSmallQueues(old, whole, tasksMin / 4))
  // Too many early times end the backlog sooner, perhaps before the first task of some queues.
  const isInside = ({ dueMs }: { dueMs: number }): boolean => dueMs < (backlog?.untilMs ?? 0)
  const inside = new Set(old.filter(({ times }) => times.some(isInside)).map(({ queue }) => queue))
  const queues = backlog?.queues.filter((queue) => inside.has(queue)) ?? []
  return backlog && queues.length > 0 ? { ...backlog, queues } : undefined
}

/** Leaves out the timers on which the entries of other queues depend. */
function exemptNeededTimers(machine: Machine, backlog: OldBacklog): OldBacklog | undefined {
  const { timers, order } = machine.paging
  const untilMs = Math.min(backlog.untilMs, timers.findFirstMaintenanceMs(), machine.clockMs + 1)
  // Below this level, the next start may be that of a build which would skip those tasks for good.
  const queues = machine.level >= shardsSince.orderedBacklogs ? backlog.queues : []
  const { timesMs, lagMs } = order.survey(untilMs, earlyTimesMax + 1, queues)
  const orderLagMs = order.unread ? Math.max(lagMs ?? 0, backlog.orderLagMs ?? 0) : lagMs
  const rest = addEarlyTimes({ ...backlog, untilMs }, timesMs)
  return rest && orderLagMs !== undefined ? { ...rest, orderLagMs } : rest
}

/** Lets a start load these times first. The backlog ends where they become too many. */
function addEarlyTimes(backlog: OldBacklog, addedMs: number[]): OldBacklog | undefined {
  const times = [...new Set([...backlog.earlyMs, ...addedMs])].sort((a, b) => a - b)
  const untilMs = Math.min(backlog.untilMs, times[earlyTimesMax] ?? Infinity)
  if (untilMs <= 0) return undefined
  return { untilMs, queues: backlog.queues, earlyMs: times.filter((ms) => ms < untilMs) }
}

/**
 * Lists the queues that must wait for the load. Many queues have a few old tasks, such as those of
 * one dead receiver. They must not wait for another queue's millions, so a start loads their times
 * early, as long as that takes no more than `tasksMax` timers in all.
 */
function exemptSmallQueues(
  old: ReturnType<DueCounts['listTimesBefore']>,
  backlog: OldBacklog,
  tasksMax: number,
): OldBacklog {
  const countByTime = new Map<number, number>()
  for (const { dueMs, count } of old.flatMap(({ times }) => times)) {
    countByTime.set(dueMs, (countByTime.get(dueMs) ?? 0) + count)
  }
  const earlyMs = new Set(backlog.earlyMs)
  const queues: string[] = []
  let tasksLeft = tasksMax
  for (const { queue, times, isExact } of old.sort((a, b) => a.times.length - b.times.length)) {
    const added = times.map(({ dueMs }) => dueMs).filter((ms) => !earlyMs.has(ms))
    const taskCount = added.reduce((sum, ms) => sum + (countByTime.get(ms) ?? 0), 0)
    if (isExact && taskCount <= tasksLeft && earlyMs.size + added.length <= earlyTimesMax) {
      tasksLeft -= taskCount
      for (const ms of added) earlyMs.add(ms)
    } else queues.push(queue)
  }
  return { untilMs: backlog.untilMs, queues, earlyMs: [...earlyMs] }
}
