// Reads a shard's schedules for the load forecast and groups those that have the same times, so
// that the times of a thousand schedules for "0 3 * * *" are computed once. A query can include a
// "what-if": a hypothetical change to the cron expression or jitter of some schedules, which is
// applied before grouping.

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
import { apiCodec } from '#proto'
import { keys } from '#storage'
import { type Pacer, workCosts } from './pacer.ts'
import { slotMs } from './slot-counts.ts'

/** The maximum number of schedule ids in a what-if, and in its response. */
export const changedIdsMax = 1_000
/** The maximum number of schedule ids that are listed as examples for one source of runs. */
export const sourceIdsMax = 10
/** The maximum number of distinct time specifications that one scan keeps decoded. */
const decodedMax = 2_000

const emptySchedule = apiCodec('Schedule').decode(new Uint8Array(0))

type Spec = NonNullable<StoredSchedule['message']['spec']>

/**
 * A hypothetical change: the schedules that match the filters get `jitterMs` and `cron`. An empty
 * filter matches all schedules. It is sent between nodes.
 */
export interface WhatIf {
  readonly scheduleIds: readonly string[]
  readonly times: string
  readonly queue: string
  readonly timeZone?: string
  readonly currentJitterMs?: number | undefined
  readonly jitterMs: number | undefined
  /** The new cron expression, or '' to keep the current one. */
  readonly cron: string
}

export interface ScheduleGroup {
  /** The key of the group's first schedule. */
  readonly key: string
  readonly stored: StoredSchedule
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  readonly times: string
  /** Each schedule of the group runs only after this time, and at most `runsMax` more times. */
  readonly afterMs: number
  readonly runsMax: number
  /** The next time, if known, of a schedule whose interval counts from the end of a run. */
  readonly nextMs: number
  /** The group's schedules, keyed by their jitter offset rounded down to a forecast time slot. */
  readonly byOffset: Map<number, { count: number; readonly ids: string[] }>
}

export interface GroupedSchedules {
  readonly groups: ScheduleGroup[]
  readonly changedIds: string[]
  changedCount: number
  scheduleCount: number
}

export interface GroupQuery {
  /** The namespace to read, or '' for all. */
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
  for await (const page of store.scan({ ...range, priority: 'scan' })) {
    for (const row of page) {
      if (pacer.spend(workCosts.schedule)) await pacer.waitForNextSlice()
      found.scheduleCount += 1
      const record = decodeRecord(row.value)
      const stored = decodeTimes(record, decoded)
      const isNamed = ids.size === 0 || ids.has(idOf(record.key))
      const changed = whatIf && isNamed ? applyWhatIf(record, stored, whatIf) : undefined
      if (changed !== undefined && (found.changedCount += 1) <= changedIdsMax) {
        found.changedIds.push(idOf(record.key))
      }
      addToGroup(groups, record, changed ?? stored, nowMs)
    }
  }
  return { ...found, groups: [...groups.values()] }
}

/**
 * Decodes a schedule's times, with `decoded` as a cache. The returned `message` has only its
 * `spec`, since the rest would take several kilobytes for each group.
 */
function decodeTimes(
  { spec }: ScheduleRecord,
  decoded: Map<string, StoredSchedule>,
): StoredSchedule {
  const { times, anchorMs, jitter } = splitSchedule(spec)
  const stored = decoded.get(times) ?? keepOnlyTimes(decodeSchedule(spec))
  if (decoded.size < decodedMax) decoded.set(times, stored)
  return { ...stored, anchorMs, jitter }
}

function keepOnlyTimes(stored: StoredSchedule): StoredSchedule {
  return { ...stored, message: { ...emptySchedule, spec: stored.message.spec } }
}

const serializeSpec = memoized((spec: Spec) => JSON.stringify(spec))

/** Returns the schedule with the what-if applied, or undefined if the filters do not match it. */
function applyWhatIf(
  { template }: ScheduleRecord,
  stored: StoredSchedule,
  { times, queue, timeZone = '', currentJitterMs, cron, jitterMs }: WhatIf,
): StoredSchedule | undefined {
  const { spec } = stored.message
  if (spec === null || (cron !== '' && spec.cron.length === 0)) return undefined
  if (queue !== '' && queue !== template.queue) return undefined
  if (times !== '' && times !== formatTimes(spec)) return undefined
  if (timeZone !== '' && timeZone !== (spec.timeZone || 'UTC')) return undefined
  if (currentJitterMs !== undefined && currentJitterMs !== stored.jitter.maxMs) return undefined
  return {
    ...stored,
    message: { ...stored.message, spec: cron === '' ? spec : { ...spec, cron: [cron] } },
    jitter: { ...stored.jitter, maxMs: jitterMs ?? stored.jitter.maxMs },
  }
}

function addToGroup(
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
    JSON.stringify([own, stored.jitter.maxMs, collectExtraInputs(key, stored, spec)]) +
    serializeSpec(spec)
  const group = groups.get(name) ?? {
    ...own,
    key,
    stored,
    times: formatTimes(spec),
    byOffset: new Map(),
  }
  groups.set(name, group)
  // Random jitter has not been drawn yet, so use the offset that is derived from the key. It has
  // the same distribution.
  const offsetMs = Math.floor(stableJitterMs(key, stored.jitter.maxMs) / slotMs) * slotMs
  const members = group.byOffset.get(offsetMs) ?? { count: 0, ids: [] }
  group.byOffset.set(offsetMs, members)
  if ((members.count += 1) <= sourceIdsMax) members.ids.push(idOf(key))
}

/** Returns the inputs besides the spec that affect the times, such as the key for a cron `H`. */
function collectExtraInputs(
  key: string,
  { anchorMs, localDays }: StoredSchedule,
  spec: Spec,
): unknown {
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

/** Formats a schedule's times as the text that users see and that a what-if filters by. */
function formatTimes({ cron, intervals, rrules, times }: Spec): string {
  const every = intervals.map((one) => `every ${(durationMs(one.every) ?? 0) / 1_000}s`)
  return [...cron, ...every, ...rrules, ...(times.length > 0 ? ['listed times'] : [])].join('; ')
}
