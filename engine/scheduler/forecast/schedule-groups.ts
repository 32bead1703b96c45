// Reads a shard's schedules into groups that have the same times, so that the times of a thousand
// schedules for "0 3 * * *" are computed once. A what-if is applied on the way.

import { memoized } from '#engine/kernel/caches'
import { durationMs } from '#engine/kernel/wire-time'
import { stableJitterMs } from '#engine/schedule/index'
import { decodeSchedule as decodeRecord } from '#engine/shard/codec/record-codec'
import {
  decodeSchedule,
  splitSchedule,
  type StoredSchedule,
} from '#engine/shard/codec/schedule-spec'
import type { TaskSource } from '#engine/shard/state-rows'
import { idOf, keyPrefix, lifeOf, type ScheduleRecord, siblingKey } from '#machine'
import { keys } from '#storage'
import { type Pacer, workCosts } from './pacer.ts'
import { slotMs } from './slot-counts.ts'

/** Schedules that a what-if may name, and that its answer names. */
export const changedIdsMax = 1_000
/** Schedules that a source names. */
export const sourceIdsMax = 10
/** Different times that one scan remembers. */
const decodedMax = 2_000

type Spec = NonNullable<StoredSchedule['message']['spec']>

/** Sent between nodes. Empty filters match all schedules. */
export interface WhatIf {
  readonly scheduleIds: readonly string[]
  readonly times: string
  readonly queue: string
  /** Version 0.5.0 neither sends nor honours these two. */
  readonly timeZone?: string
  readonly currentJitterMs?: number | undefined
  readonly jitterMs: number | undefined
  /** '': unchanged. */
  readonly cron: string
}

export interface ScheduleGroup {
  /** Of its first schedule. */
  readonly key: string
  readonly stored: StoredSchedule
  /** `namespace/queue`. */
  readonly queue: string
  readonly times: string
  /** It runs after this time, at most `runsMax` times. */
  readonly afterMs: number
  readonly runsMax: number
  /** Of a schedule that counts from the end of a run: its next time, if that is known. */
  readonly nextMs: number
  /** Its schedules, by their jitter offset, rounded down to a slot. */
  readonly byOffset: Map<number, { count: number; readonly ids: string[] }>
}

export interface GroupedSchedules {
  readonly groups: ScheduleGroup[]
  readonly changedIds: string[]
  changedCount: number
  scheduleCount: number
}

export interface GroupQuery {
  /** '': all. */
  readonly namespace: string
  readonly whatIf: WhatIf | undefined
}

export async function groupSchedules(
  { store, group: shard }: TaskSource,
  { namespace, whatIf }: GroupQuery,
  { nowMs, pacer }: { readonly nowMs: number; readonly pacer: Pacer },
): Promise<GroupedSchedules> {
  const groups = new Map<string, ScheduleGroup>()
  const found = { changedIds: [] as string[], changedCount: 0, scheduleCount: 0 }
  const decoded = new Map<string, StoredSchedule>()
  const ids = new Set(whatIf?.scheduleIds)
  const range = keys.scheduleRange(shard, { prefix: namespace === '' ? '' : keyPrefix(namespace) })
  for await (const page of store.scan(range)) {
    for (const row of page) {
      if (pacer.spend(workCosts.schedule)) await pacer.rest()
      found.scheduleCount += 1
      const record = decodeRecord(row.value)
      const stored = timesOf(record, decoded)
      const isNamed = ids.size === 0 || ids.has(idOf(record.key))
      const changed = whatIf && isNamed ? tryChange(record, stored, whatIf) : undefined
      if (changed !== undefined && (found.changedCount += 1) <= changedIdsMax) {
        found.changedIds.push(idOf(record.key))
      }
      join(groups, record, changed ?? stored, nowMs)
    }
  }
  return { ...found, groups: [...groups.values()] }
}

/** Equal times are decoded once. So of the message, only `spec` is surely this schedule's. */
function timesOf({ spec }: ScheduleRecord, decoded: Map<string, StoredSchedule>): StoredSchedule {
  const { times, anchorMs, jitter } = splitSchedule(spec)
  const stored = decoded.get(times) ?? decodeSchedule(spec)
  if (decoded.size < decodedMax) decoded.set(times, stored)
  return { ...stored, anchorMs, jitter }
}

const textOf = memoized((spec: Spec) => JSON.stringify(spec))

/** Undefined: the what-if is not about this schedule. */
function tryChange(
  { template }: ScheduleRecord,
  stored: StoredSchedule,
  { times, queue, timeZone = '', currentJitterMs, cron, jitterMs }: WhatIf,
): StoredSchedule | undefined {
  const { spec } = stored.message
  if (spec === null || (cron !== '' && spec.cron.length === 0)) return undefined
  if (queue !== '' && queue !== template.queue) return undefined
  if (times !== '' && times !== timesText(spec)) return undefined
  if (timeZone !== '' && timeZone !== (spec.timeZone || 'UTC')) return undefined
  if (currentJitterMs !== undefined && currentJitterMs !== stored.jitter.maxMs) return undefined
  return {
    ...stored,
    message: { ...stored.message, spec: cron === '' ? spec : { ...spec, cron: [cron] } },
    jitter: { ...stored.jitter, maxMs: jitterMs ?? stored.jitter.maxMs },
  }
}

function join(
  groups: Map<string, ScheduleGroup>,
  record: ScheduleRecord,
  stored: StoredSchedule,
  nowMs: number,
): void {
  const { key, paused, template, lastNominalMs, nextNominalMs } = record
  const { pause, policy, counts, isExhausted } = lifeOf(record)
  const { spec } = stored.message
  const resumesMs = paused ? pause?.untilMs || Infinity : 0
  if (spec === null || isExhausted || resumesMs === Infinity) return
  const own = {
    queue: siblingKey(key, template.queue),
    afterMs: Math.max(nowMs, lastNominalMs, resumesMs - 1),
    runsMax: policy.runsMax === 0 ? Infinity : policy.runsMax - counts.ownRuns,
    nextMs: policy.followsRuns ? nextNominalMs : 0,
  }
  const name =
    JSON.stringify([own, stored.jitter.maxMs, hiddenInputs(key, stored, spec)]) + textOf(spec)
  const group = groups.get(name) ?? {
    ...own,
    key,
    stored,
    times: timesText(spec),
    byOffset: new Map(),
  }
  groups.set(name, group)
  // Random jitter is not drawn yet. The stable offset has the same distribution.
  const offsetMs = Math.floor(stableJitterMs(key, stored.jitter.maxMs) / slotMs) * slotMs
  const members = group.byOffset.get(offsetMs) ?? { count: 0, ids: [] }
  group.byOffset.set(offsetMs, members)
  if ((members.count += 1) <= sourceIdsMax) members.ids.push(idOf(key))
}

/** What the times depend on besides the spec. */
function hiddenInputs(key: string, { anchorMs, localDays }: StoredSchedule, spec: Spec): unknown {
  const isHashed = [...spec.cron, ...spec.excludeCron].some((text) => /(?:^|[\s,])H/i.test(text))
  const isAnchored =
    spec.rrules.length > 0 ||
    spec.intervals.some(
      ({ anchor, every }) =>
        anchor === 'INTERVAL_ANCHOR_START' ||
        anchor === 'INTERVAL_ANCHOR_COMPLETION' ||
        (durationMs(every) ?? 0) >= 86_400_000,
    )
  return [isHashed ? key : '', isAnchored ? anchorMs : 0, localDays]
}

/** The name by which people and what-ifs refer to these times. */
function timesText({ cron, intervals, rrules, times }: Spec): string {
  const every = intervals.map((one) => `every ${(durationMs(one.every) ?? 0) / 1_000}s`)
  return [...cron, ...every, ...rrules, ...(times.length > 0 ? ['listed times'] : [])].join('; ')
}
