// Time zones as cached segments of constant UTC offset, read from Intl.
//   ZONE-1. Results depend only on the zone and the time, never on earlier calls.
//   ZONE-2. A segment knows the clock changes within two days of it. More distant ones have no
//       effect: the largest known change was 24 hours (Samoa, 2011).
//   ZONE-3. This code assumes that a zone's clock changes are at least a day apart. It probes once
//       per day, and would not see two changes within one.

import { defined } from '#base/assert'
import { daySeconds } from './months.ts'

/**
 * A run of time with a constant UTC offset, or a part of such a run. It covers [from, until) in
 * UTC, and all values are in seconds.
 */
export interface Segment {
  readonly from: number
  readonly until: number
  readonly offset: number
  /** When the run began, at `from` or before, and the offset it replaced. */
  readonly beganAt: number
  readonly before: number
  /** When the run ends, at `until` or after, and the offset that replaces it. */
  readonly endsAt: number
  readonly after: number
}

export interface Zone {
  readonly name: string
  /** The segment that holds a UTC time. */
  at(utcSeconds: number): Segment
}

/** A time zone that is not known here. */
export class ZoneError extends Error {
  override readonly name = 'ZoneError'
}

/**
 * A bound for all UTC offsets. Kiribati has +14 hours, and no local mean time of 1970 exceeds 12.
 */
export const offsetMaxSeconds: number = 16 * 3600

/** The zone data of this process. Nodes may differ; the leader's result counts. */
export const tzdataVersion: string = process.versions['tz'] ?? 'unknown'

const chunkSeconds = 48 * daySeconds
const marginSeconds = 2 * daySeconds
/** The number of chunks that each zone caches, which covers about 17 years. */
const chunksMax = 128

/**
 * A cache by the name as it was given. Intl ignores case, so there may be more names than the
 * roughly 600 zones.
 */
const zonesByName = new Map<string, Zone>()
const namesMax = 2_000
const zones = new Map<string, Zone>()

/** Throws {@link ZoneError}. Zones are cached, with their offsets. */
export function zoneOf(name: string): Zone {
  const known = zonesByName.get(name)
  if (known !== undefined) return known
  const format = createZoneFormat(name)
  const canonical = format.resolvedOptions().timeZone
  const zone = zones.get(canonical) ?? (canonical === 'UTC' ? utc : createZone(canonical, format))
  zones.set(canonical, zone)
  if (zonesByName.size >= namesMax) zonesByName.clear()
  zonesByName.set(name, zone)
  return zone
}

export const utc: Zone = (() => {
  const span = { from: -Infinity, until: Infinity, beganAt: -Infinity, endsAt: Infinity }
  const always: Segment = { ...span, offset: 0, before: 0, after: 0 }
  return { name: 'UTC', at: () => always }
})()

function createZoneFormat(name: string): Intl.DateTimeFormat {
  const advice = 'write an IANA name such as "Europe/Berlin", or "UTC"'
  // Intl also accepts an offset such as "+05:30". Reject it, because it has no DST rules or
  // history.
  if (!/^[A-Za-z]/.test(name))
    throw new ZoneError(`${JSON.stringify(name)} is not a time zone name; ${advice}`)
  try {
    return new Intl.DateTimeFormat('en-US', {
      timeZone: name,
      calendar: 'gregory',
      numberingSystem: 'latn',
      hourCycle: 'h23',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    })
  } catch (cause) {
    const message = `${JSON.stringify(name)} is not known (tzdata ${tzdataVersion}); ${advice}`
    throw new ZoneError(message, { cause })
  }
}

function createZone(name: string, format: Intl.DateTimeFormat): Zone {
  const chunks = new Map<number, readonly Segment[]>()
  let latest: Segment | undefined

  function offsetAt(utcSeconds: number): number {
    // The text looks like "3/14/2027, 03:00:00", with the numbers always in this order.
    const parts = format.format(utcSeconds * 1000).split(/\D+/)
    const number = (at: number): number => Number(parts[at])
    const date = Date.UTC(number(2), number(0) - 1, number(1), number(3), number(4), number(5))
    return date / 1000 - utcSeconds
  }

  /** The first second in (from, until] whose offset is not the one at `from`. */
  function changeBetween(from: number, until: number): number {
    const offset = offsetAt(from)
    let low = from
    let high = until
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2)
      if (offsetAt(middle) === offset) low = middle
      else high = middle
    }
    return high
  }

  function load(chunk: number): readonly Segment[] {
    const chunkFrom = chunk * chunkSeconds
    const chunkUntil = chunkFrom + chunkSeconds
    const segments: Segment[] = []
    let beganAt = chunkFrom - marginSeconds
    let offset = offsetAt(beganAt)
    let before = offset
    const add = (endsAt: number, after: number): void => {
      const from = Math.max(beganAt, chunkFrom)
      const until = Math.min(endsAt, chunkUntil)
      if (from < until) segments.push({ from, until, offset, beganAt, before, endsAt, after })
    }
    const end = chunkUntil + marginSeconds
    for (let time = beganAt; time < end; time += daySeconds) {
      const after = offsetAt(time + daySeconds)
      if (after === offset) continue
      const changedAt = changeBetween(time, time + daySeconds)
      add(changedAt, after)
      beganAt = changedAt
      before = offset
      offset = after
    }
    add(end, offset)
    return segments
  }

  function at(utcSeconds: number): Segment {
    if (latest !== undefined && utcSeconds >= latest.from && utcSeconds < latest.until)
      return latest
    const chunk = Math.floor(utcSeconds / chunkSeconds)
    let segments = chunks.get(chunk)
    if (segments === undefined) {
      segments = load(chunk)
      if (chunks.size >= chunksMax) chunks.clear()
      chunks.set(chunk, segments)
    }
    latest = defined(
      segments.find((segment) => utcSeconds < segment.until),
      'the segments of a chunk cover it',
    )
    return latest
  }
  return { name, at }
}
