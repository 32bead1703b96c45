// Tracks a shard's schedules that are paused or whose last run failed, for the list of problems. No
// index has them, so the leader reads all schedules once, and then rereads a schedule whenever an
// event concerns it.

import { scanSchedules } from '../query/schedule-scan.ts'
import type { TaskSource } from '../query/task-scan.ts'
import {
  idOf,
  lifeOf,
  type Machine,
  occurrenceKey,
  type ScheduleRecord,
  siblingKey,
} from '#machine'
import { type FailureSample, buildFailureSample } from './failure-samples.ts'

/** The maximum number of schedules named per queue and kind of trouble. The rest are counted. */
export const schedulesNamedMax = 10
/** The number of schedules that are read in one turn of the event loop. */
export const schedulesPerPageMax = 500

/**
 * A queue's schedules with the same trouble. This and the next three types are sent between nodes.
 */
export interface ScheduleGroup<Named> {
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  count: number
  readonly named: Named[]
}

export interface PausedSchedule {
  readonly id: string
  readonly reason: string
  /** When the pause began. */
  readonly sinceMs?: number
  readonly sample?: FailureSample | undefined
}

export interface FailingSchedule {
  readonly id: string
  readonly failuresInRow: number
  /** The time of the earliest of the consecutive failures that this leader knows of. */
  readonly sinceMs: number
  readonly sample: FailureSample | undefined
}

export interface PausedGroup extends ScheduleGroup<PausedSchedule> {
  readonly isAutomatic: boolean
}

type Trouble = { readonly queue: string; readonly failedKey: string } & (
  | { readonly type: 'automatic' | 'manual'; readonly named: PausedSchedule }
  | { readonly type: 'failing'; readonly named: FailingSchedule }
)

export class ScheduleTroubles {
  private readonly troubles = new Map<string, Trouble>()

  has(key: string): boolean {
    return this.troubles.has(key)
  }

  /**
   * Checks all stored schedules, and yields after each page. Everything that happened before the
   * first call of `note` must have been flushed to the store.
   */
  async *readStored(source: TaskSource): AsyncGenerator<void> {
    let afterId: string | undefined = ''
    while (afterId !== undefined) {
      const query: Parameters<typeof scanSchedules>[1] = {
        namespace: '',
        afterId,
        limit: schedulesPerPageMax,
      }
      const page = await scanSchedules(source, query)
      // A schedule that gets into trouble after the scan has read it is noted for its event.
      for (const { key } of page.schedules.filter(isPausedOrFailing)) this.note(source.machine, key)
      afterId = page.nextAfterId
      yield
    }
  }

  /** Rechecks a schedule. `failedKey` is the key of its run that has just failed, if any. */
  note(machine: Machine, key: string, failedKey?: string): void {
    const trouble = detectTrouble(machine, key, { before: this.troubles.get(key), failedKey })
    if (trouble === undefined) this.troubles.delete(key)
    else this.troubles.set(key, trouble)
  }

  groupByQueue(isWatched: (queue: string) => boolean): {
    readonly paused: PausedGroup[]
    readonly failing: ScheduleGroup<FailingSchedule>[]
  } {
    const paused = new Map<string, PausedGroup>()
    const failing = new Map<string, ScheduleGroup<FailingSchedule>>()
    for (const { queue, type, named } of this.troubles.values()) {
      if (!isWatched(queue)) continue
      const fresh = { queue, count: 0, named: [] }
      if (type === 'failing') addToGroup(failing, queue, fresh, named)
      else
        addToGroup(
          paused,
          `${queue} ${type}`,
          { ...fresh, isAutomatic: type === 'automatic' },
          named,
        )
    }
    return { paused: [...paused.values()], failing: [...failing.values()] }
  }
}

function addToGroup<Named, Group extends ScheduleGroup<Named>>(
  groups: Map<string, Group>,
  name: string,
  fresh: NoInfer<Group>,
  named: Named,
): void {
  const group = groups.get(name) ?? fresh
  groups.set(name, group)
  group.count += 1
  if (group.count <= schedulesNamedMax) group.named.push(named)
}

function isPausedOrFailing(schedule: ScheduleRecord): boolean {
  const { failuresInRow, endedAtMs } = lifeOf(schedule)
  // An ended schedule is not reported as failing. Its last run is an ordinary dead letter.
  return schedule.paused || (failuresInRow > 0 && endedAtMs === 0)
}

function detectTrouble(
  machine: Machine,
  key: string,
  known: { readonly before: Trouble | undefined; readonly failedKey: string | undefined },
): Trouble | undefined {
  const schedule = machine.readSchedule(key)
  if (schedule === undefined || !isPausedOrFailing(schedule)) return undefined
  const { pause, failuresInRow, lastTaskMs, lastEndMs } = lifeOf(schedule)
  const { before } = known
  const failedKey = known.failedKey ?? before?.failedKey ?? occurrenceKey(key, lastTaskMs)
  const run = failuresInRow === 0 ? undefined : machine.peekTask(failedKey)
  const sample = run?.state === 'FAILED' ? buildFailureSample(run) : before?.named.sample
  const [id, queue] = [idOf(key), siblingKey(key, schedule.template.queue)]
  if (schedule.paused) {
    const named = { id, reason: pause?.reason ?? '', sinceMs: pause?.atMs ?? 0, sample }
    return { type: pause?.by === 'auto' ? 'automatic' : 'manual', queue, failedKey, named }
  }
  // The failed run was redriven and has succeeded. That does not reset the schedule's failure count
  // (SCHEDULE-3), but there is nothing left to report.
  if (run?.state === 'COMPLETED') return undefined
  const sinceMs =
    (before?.type === 'failing' && before.named.sinceMs) || (sample?.atMs ?? lastEndMs)
  return { type: 'failing', queue, failedKey, named: { id, failuresInRow, sinceMs, sample } }
}
