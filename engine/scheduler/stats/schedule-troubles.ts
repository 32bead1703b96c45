// The schedules of a shard that are paused or whose last run failed. No index has them, so the
// leader reads all schedules once, and then those that an event names.

import { scanSchedules } from '#engine/shard/query/schedule-scan'
import type { TaskSource } from '#engine/shard/query/task-scan'
import { idOf, lifeOf, type Machine, occurrenceKey, siblingKey } from '#machine'
import { type FailureSample, sampleOf } from './failure-samples.ts'

/** Schedules that an answer names per queue and trouble; the others are counted. */
export const schedulesNamedMax = 10
/** Schedules that are read in one turn of the event loop. */
export const schedulesPerPageMax = 500

/** Sent between nodes, like the two kinds below. */
export interface ScheduleGroup<Named> {
  /** `namespace/queue`. */
  readonly queue: string
  count: number
  readonly named: Named[]
}

export interface PausedSchedule {
  readonly id: string
  readonly reason: string
  /** Version 0.5.0 sends neither of these two. */
  readonly sinceMs?: number
  readonly sample?: FailureSample | undefined
}

export interface FailingSchedule {
  readonly id: string
  readonly failuresInRow: number
  /** The earliest of these failures that this leader knows of. */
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

  /** Yields after each page. Everything that happened before the first `note` must be stored. */
  async *readStored(source: TaskSource): AsyncGenerator<void> {
    let afterId: string | undefined = ''
    while (afterId !== undefined) {
      const query: Parameters<typeof scanSchedules>[1] = {
        namespace: '',
        afterId,
        limit: schedulesPerPageMax,
      }
      const page = await scanSchedules(source, query)
      for (const { key } of page.schedules) this.note(source.machine, key)
      afterId = page.nextAfterId
      yield
    }
  }

  /** `failedKey`: a run of the schedule that has just failed. */
  note(machine: Machine, key: string, failedKey?: string): void {
    const trouble = troubleOf(machine, key, { before: this.troubles.get(key), failedKey })
    if (trouble === undefined) this.troubles.delete(key)
    else this.troubles.set(key, trouble)
  }

  groups(isWatched: (queue: string) => boolean): {
    readonly paused: PausedGroup[]
    readonly failing: ScheduleGroup<FailingSchedule>[]
  } {
    const paused = new Map<string, PausedGroup>()
    const failing = new Map<string, ScheduleGroup<FailingSchedule>>()
    for (const { queue, type, named } of this.troubles.values()) {
      if (!isWatched(queue)) continue
      const fresh = { queue, count: 0, named: [] }
      if (type === 'failing') addTo(failing, queue, fresh, named)
      else addTo(paused, `${queue} ${type}`, { ...fresh, isAutomatic: type === 'automatic' }, named)
    }
    return { paused: [...paused.values()], failing: [...failing.values()] }
  }
}

function addTo<Named, Group extends ScheduleGroup<Named>>(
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

function troubleOf(
  machine: Machine,
  key: string,
  known: { readonly before: Trouble | undefined; readonly failedKey: string | undefined },
): Trouble | undefined {
  const schedule = machine.readSchedule(key)
  if (schedule === undefined) return undefined
  const { pause, failuresInRow, lastTaskMs, lastEndMs, endedAtMs } = lifeOf(schedule)
  // The last run of a schedule that has ended is a dead letter like any other.
  if (!schedule.paused && (failuresInRow === 0 || endedAtMs > 0)) return undefined
  const { before } = known
  const failedKey = known.failedKey ?? before?.failedKey ?? occurrenceKey(key, lastTaskMs)
  const run = failuresInRow === 0 ? undefined : machine.peekTask(failedKey)
  const sample = run?.state === 'FAILED' ? sampleOf(run) : before?.named.sample
  const [id, queue] = [idOf(key), siblingKey(key, schedule.template.queue)]
  if (schedule.paused) {
    const named = { id, reason: pause?.reason ?? '', sinceMs: pause?.atMs ?? 0, sample }
    return { type: pause?.by === 'auto' ? 'automatic' : 'manual', queue, failedKey, named }
  }
  // A redriven run no longer counts for its schedule (SCHEDULE-3), but the work is done.
  if (run?.state === 'COMPLETED') return undefined
  const sinceMs =
    (before?.type === 'failing' && before.named.sinceMs) || (sample?.atMs ?? lastEndMs)
  return { type: 'failing', queue, failedKey, named: { id, failuresInRow, sinceMs, sample } }
}
