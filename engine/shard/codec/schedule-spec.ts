// Encodes and decodes `ScheduleRecord.spec`, which holds the client's Schedule message and is
// opaque to the state machine. It also converts the message to the plain values from which
// engine/schedule computes times.

import { Packr } from 'msgpackr'
import { durationMs, timestampMs, toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { CalendarUse, PlainCalendar, PlainSpec } from '#engine/schedule/index'
import { apiCodec, type MessageOutputs } from '#proto'
import { toDelimitedTag, findProtoField } from './spec-parts.ts'

export type ScheduleMessage = MessageOutputs['Schedule']
type SpecMessage = NonNullable<ScheduleMessage['spec']>

const packr = new Packr({ useRecords: false })
const codec = apiCodec('Schedule')

export interface StoredSchedule {
  /** The client's fields, defaults filled in, without the payload of the template. */
  readonly message: ScheduleMessage
  /**
   * The time from which recurrence rules, and intervals anchored at START or COMPLETION, are
   * counted. It is the creation, the start, or the start rounded up to a whole second. The start
   * rounded down stands for the start itself with `PlainSpec.includesStart`.
   */
  readonly anchorMs: number
  /** The schedule's own jitter, or the one that its queue had when the schedule was defined. */
  readonly jitter: { readonly maxMs: number; readonly isRandom: boolean }
  /**
   * If true, intervals of whole days follow the wall clock. Otherwise a day is 24 hours, as in
   * 0.1.0. Schedules from that version keep the old rule, because an occurrence whose time depends
   * on the leader's version could run twice.
   */
  readonly localDays?: boolean
}

const formatVersion = 2

export function encodeSchedule(stored: StoredSchedule): Uint8Array {
  const { message, anchorMs, jitter, localDays = false } = stored
  const fields = [codec.encode(message), anchorMs, jitter.maxMs, jitter.isRandom ? 1 : 0]
  return packr.pack([formatVersion, ...fields, ...(localDays ? [1] : [])])
}

/** Encodes a schedule without its template, policies and labels. It still has the same times. */
export function encodeTimes(stored: StoredSchedule): Uint8Array {
  const message = codec.decode(codec.encode({ spec: stored.message.spec }))
  return encodeSchedule({ ...stored, message })
}

export function decodeSchedule(bytes: Uint8Array): StoredSchedule {
  const fields = packr.unpack(bytes) as [number, ...unknown[]]
  if (fields[0] === 1) return decodeLegacySchedule(fields as OldFields)
  const [version, message, anchorMs, maxMs, isRandom, localDays] = fields as NewFields
  if (version !== formatVersion) {
    throw new RangeError(`schedule has format ${version}, this build reads 1 and ${formatVersion}`)
  }
  const jitter = { maxMs, isRandom: isRandom === 1 }
  const stored = { message: codec.decode(message), anchorMs, jitter }
  return localDays === 1 ? { ...stored, localDays: true } : stored
}

export interface ScheduleParts extends Pick<StoredSchedule, 'anchorMs' | 'jitter'> {
  /** An opaque string that is equal only for schedules with the same `spec` and `localDays`. */
  readonly times: string
}

/** The tag of sched.v1.Schedule.spec. */
const specTag = toDelimitedTag(6)

/** Extracts what the leader needs to fire a schedule, without decoding the whole message. */
export function splitSchedule(bytes: Uint8Array): ScheduleParts {
  const [version, message, anchorMs, maxMs, isRandom, localDays] = packr.unpack(bytes) as NewFields
  if (version !== formatVersion) return splitSchedule(encodeSchedule(decodeSchedule(bytes)))
  const { buffer, byteOffset, length } = findProtoField(message, specTag) ?? new Uint8Array(0)
  const times = `${localDays ?? 0}${Buffer.from(buffer, byteOffset, length).toString('latin1')}`
  return { times, anchorMs, jitter: { maxMs, isRandom: isRandom === 1 } }
}

const retentionTag = toDelimitedTag(16)

/** Reads the schedule's own `retention.max_age`. Most have none, and are not decoded. */
export function readOwnRetentionMs(bytes: Uint8Array): number | undefined {
  const [version, message] = packr.unpack(bytes) as NewFields
  if (version === formatVersion && !findProtoField(message, retentionTag)) return undefined
  return durationMs(decodeSchedule(bytes).message.retention?.maxAge)
}

/**
 * The fields are the format, the Schedule message, anchorMs, jitterMaxMs, isRandom and localDays.
 * Version 0.1.0 reads the first five.
 */
type NewFields = [number, Uint8Array, number, number, number, number?]

/** The `localDays` to keep if an update leaves the intervals unchanged; otherwise undefined. */
export function retainedLocalDays(
  stored: StoredSchedule,
  changed: SpecMessage | null,
): boolean | undefined {
  const { spec } = stored.message
  if (spec === null || changed === null) return undefined
  const countedBy = (one: SpecMessage): string => {
    const { intervals, timeZone, startMs } = toPlainSpec(one, {}, () => undefined)
    return JSON.stringify([intervals, timeZone, startMs])
  }
  return countedBy(spec) === countedBy(changed) ? stored.localDays === true : undefined
}

// ---- conversion for computing times

/** Looks up a calendar by its id in the schedule's namespace. */
export type CalendarLookup = (id: string) => PlainCalendar | undefined

const noDays: PlainCalendar = { days: [], annualDays: [], weekdays: [] }

const calendarModes = {
  CALENDAR_MODE_UNSPECIFIED: 'EXCLUDE',
  CALENDAR_MODE_EXCLUDE: 'EXCLUDE',
  CALENDAR_MODE_ONLY: 'ONLY',
  CALENDAR_MODE_NEXT_DAY: 'NEXT_DAY',
  CALENDAR_MODE_PREVIOUS_DAY: 'PREVIOUS_DAY',
} as const

const anchors = {
  INTERVAL_ANCHOR_UNSPECIFIED: 'EPOCH',
  INTERVAL_ANCHOR_EPOCH: 'EPOCH',
  INTERVAL_ANCHOR_START: 'START',
  INTERVAL_ANCHOR_COMPLETION: 'COMPLETION',
} as const

const overlaps = {
  DST_OVERLAP_POLICY_UNSPECIFIED: 'FIRST',
  DST_OVERLAP_POLICY_FIRST: 'FIRST',
  DST_OVERLAP_POLICY_LAST: 'LAST',
  DST_OVERLAP_POLICY_BOTH: 'BOTH',
} as const

/** Converts a spec message to plain values. A missing calendar counts as empty. */
export function toPlainSpec(
  spec: SpecMessage,
  { anchorMs, localDays = false }: Partial<StoredSchedule>,
  calendarOf: CalendarLookup,
): PlainSpec {
  const startMs = timestampMs(spec.startTime)
  const includesStart =
    startMs !== undefined && startMs % 1000 !== 0 && anchorMs === startMs - (startMs % 1000)
  return {
    cron: spec.cron,
    intervals: spec.intervals.map(({ every, anchor, phase }) => ({
      everyMs: durationMs(every) ?? 0,
      anchor: anchors[anchor],
      phaseMs: durationMs(phase) ?? 0,
    })),
    rrules: spec.rrules,
    times: spec.times.map((time) => timestampMs(time) ?? 0),
    excludeCron: spec.excludeCron,
    excludeTimes: spec.excludeTimes.map((time) => timestampMs(time) ?? 0),
    calendars: spec.calendars.map(({ calendarId, mode }): CalendarUse => {
      return { mode: calendarModes[mode], calendar: calendarOf(calendarId) ?? noDays }
    }),
    startMs,
    endMs: timestampMs(spec.endTime),
    endDate: spec.endDate || undefined,
    excludeDates: spec.excludeDates,
    timeZone: spec.timeZone || 'UTC',
    gap: spec.dstGapPolicy === 'DST_GAP_POLICY_SKIP' ? 'SKIP' : 'SHIFT_FORWARD',
    overlap: overlaps[spec.dstOverlapPolicy],
    anchorMs: includesStart ? startMs : anchorMs,
    includesStart,
    localDays,
    usesLastDay: spec.shortMonths === 'SHORT_MONTHS_LAST_DAY',
  }
}

// ------------------------------------------------------------------- records of the first format

type OldFields = [
  number,
  (string | number | readonly unknown[] | null)[],
  number,
  string,
  Readonly<Record<string, string>>,
  Readonly<Record<string, string>>,
]

/**
 * Decodes a spec of format 1, which may still exist because upgrades never rewrite specs. That
 * format had no policies, so every occurrence runs.
 */
function decodeLegacySchedule(fields: OldFields): StoredSchedule {
  const [, times, jitterMs, description, labels, metadata] = fields
  const intervals = times[1] as [number, 'EPOCH' | 'START', number][]
  const startMs = (times[5] as number | null) ?? 0
  const endMs = (times[6] as number | null) ?? 0
  const message: object = {
    description,
    labels,
    metadata,
    spec: {
      cron: times[0] as string[],
      intervals: intervals.map(([everyMs, anchor, phaseMs]) => ({
        every: toDuration(everyMs),
        anchor: `INTERVAL_ANCHOR_${anchor}`,
        phase: toDuration(phaseMs),
      })),
      times: (times[2] as number[]).map(toTimestamp),
      excludeCron: times[3] as string[],
      excludeTimes: (times[4] as number[]).map(toTimestamp),
      startTime: toTimestamp(startMs),
      endTime: toTimestamp(endMs),
      timeZone: times[7] as string,
      dstGapPolicy: `DST_GAP_POLICY_${times[8] as string}`,
      dstOverlapPolicy: `DST_OVERLAP_POLICY_${times[9] as string}`,
    },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    maxConcurrentRuns: 1,
    catchup: { mode: 'CATCHUP_MODE_ALL' },
    jitter: jitterMs === 0 ? null : { max: toDuration(jitterMs), mode: 'JITTER_MODE_STABLE' },
  }
  const jitter = { maxMs: jitterMs, isRandom: false }
  return { message: codec.decode(codec.encode(message)), anchorMs: startMs, jitter }
}
