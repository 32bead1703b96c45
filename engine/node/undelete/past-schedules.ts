// Selects schedules from the shards of a past moment, and converts them to the requests that create
// them again. A new schedule runs only future times, so it repeats no run.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { toPortableSpec } from '#engine/api/schedules/portable-spec'
import { asksForNextRun, buildRowFilter } from '#engine/api/schedules/schedule-filter'
import { runsLeft, toSubmittedSchedule } from '#engine/api/schedules/schedule-output'
import { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { decodeSchedule } from '#engine/shard/codec/record-codec'
import {
  decodeSchedule as decodeSpec,
  type ScheduleMessage,
} from '#engine/shard/codec/schedule-spec'
import { buildScheduleRow, rowMatches } from '#engine/shard/query/schedule-rows'
import { idOf, keyPrefix, lifeOf, type ScheduleRecord, splitKey } from '#machine'
import { apiCodec, type Schedule, type ScheduleFilter } from '#proto'
import { keys, type StateStore } from '#storage'
import type { ScheduleCandidate } from './candidates.ts'
import type { RemovalWatch } from './removal-log.ts'
import type { ReplayedShard } from './replayed-shard.ts'

const dayMs = 86_400_000

/** Selects the schedules that matched at the moment, and those that match when they are removed. */
export async function selectSchedules(
  { store, shards }: { readonly store: StateStore; readonly shards: readonly RaftGroupId[] },
  namespace: string,
  given: ScheduleFilter,
): Promise<RemovalWatch & { readonly atMoment: ReadonlyMap<string, number> }> {
  const v = new Violations()
  const codec = apiCodec('ScheduleFilter')
  const wire = codec.decode(codec.encode(given))
  if (asksForNextRun(wire)) v.add('filter', 'can not use the next run here; use other fields')
  const filter = buildRowFilter(v, wire)
  v.check()
  const matches = (one: ScheduleRecord): boolean => rowMatches(filter, buildScheduleRow(one))
  const atMoment = new Map<string, number>()
  for (const shard of shards) {
    const range = keys.scheduleRange(shard, { prefix: keyPrefix(namespace) })
    for await (const page of store.scan(range)) {
      const schedules = page.map(({ value }) => decodeSchedule(value))
      for (const { key } of schedules.filter(matches)) atMoment.set(key, shard)
    }
  }
  return { namespace, atMoment, wantsSchedule: (one) => atMoment.has(one.key) || matches(one) }
}

export class PastSchedules {
  private readonly shards: ReadonlyMap<number, ReplayedShard>

  constructor(shards: ReadonlyMap<number, ReplayedShard>) {
    this.shards = shards
  }

  /** Describes the wanted removals, and the given schedules, each by its last record. */
  listCandidates(atMoment: ReadonlyMap<string, number> = new Map()): ScheduleCandidate[] {
    const selected = new Map(atMoment)
    for (const { id, log } of this.shards.values()) {
      for (const [key, isWanted] of log.schedules) if (isWanted) selected.set(key, id)
    }
    return [...selected].map(([key, shard]) => ({
      ...describe(shard, this.require(shard, key)),
      skippedRuns: this.shards.get(shard)?.log.skippedRuns.get(key) ?? [],
      isKnown: this.shards.get(shard)?.isComplete === true,
    }))
  }

  private require(shard: number, key: string): ScheduleRecord {
    return defined(this.shards.get(shard)?.readSchedule(key), 'a selected schedule is in the store')
  }

  /** Builds the schedule to create, as active and with its original `max_runs`. */
  buildSchedule({ shard, key }: ScheduleCandidate, nowMs: number): Schedule {
    const record = this.require(shard, key)
    const { namespace, id: scheduleId } = splitKey(key)
    const message = toSubmittedSchedule(record)
    const { spec } = message
    const schedule = { ...(message as Schedule), namespace, scheduleId, initialPauseReason: '' }
    if (spec === null || !needsAnchor(spec)) return schedule
    const { anchorMs } = decodeSpec(record.spec)
    const startMs = timestampMs(spec.startTime)
    // Otherwise "every two weeks" would count from today, and could change its weeks.
    if (startMs === undefined)
      return { ...schedule, spec: { ...spec, startTime: toTimestamp(anchorMs) } }
    // A backfill makes up for a start that came while the schedule was deleted.
    const isFirstRunOwed = record.lastNominalMs === 0 && record.updatedAtMs < startMs
    return { ...schedule, spec: toPortableSpec(spec, { anchorMs, nowMs, isFirstRunOwed }) }
  }
}

function describe(
  shard: number,
  schedule: ScheduleRecord,
): Omit<ScheduleCandidate, 'isKnown' | 'skippedRuns'> {
  const { key, paused } = schedule
  const life = lifeOf(schedule)
  const { reason = '', untilMs = 0 } = life.pause ?? {}
  return {
    key,
    id: idOf(key),
    shard,
    hasEnded: life.isExhausted,
    runsLeft: life.policy.runsMax === 0 ? undefined : runsLeft(life),
    pause: paused ? { reason, untilMs } : undefined,
  }
}

/** Returns whether the times may count from an anchor that the spec does not give. */
function needsAnchor(spec: NonNullable<ScheduleMessage['spec']>): boolean {
  if (spec.startTime !== null) return spec.rrules.length > 0
  // An interval of whole days keeps the local time of its first run.
  const isAnchored = ({ anchor, every }: (typeof spec.intervals)[number]): boolean =>
    anchor === 'INTERVAL_ANCHOR_START' ||
    (anchor !== 'INTERVAL_ANCHOR_COMPLETION' && (durationMs(every) ?? 0) % dayMs === 0)
  return spec.rrules.length > 0 || spec.intervals.some(isAnchored)
}
