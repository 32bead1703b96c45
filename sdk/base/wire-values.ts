// Conversions that all codecs share: times, durations, enums, counts and update masks.
// Times are rounded up, so that a task is never due earlier than requested.

import { types } from 'node:util'
import {
  apiCodec,
  type MessageName,
  type MessageOutputs,
  findTemporalClass,
  isTemporalDuration,
  type Reading,
  readTemporalDuration,
  readTemporalTime,
  readTime,
  type TemporalDuration,
  type TemporalTime,
} from '../../proto/index.ts'
import { invalidArgument } from './errors.ts'
import { adviseName } from './name-advice.ts'

/** A Timestamp or Duration to encode. */
export type Span = { seconds: number; nanos: number }
/** A decoded Timestamp or Duration. */
type WireTime = { readonly seconds?: unknown; readonly nanos?: number }

/**
 * Shared empty values, which save an allocation for each message that leaves such a field unset.
 */
export const noBytes = new Uint8Array(0)
export const noTexts: Record<string, string> = {}

/** 10,000 years: what google.protobuf.Timestamp and Duration can hold. */
const msMax = 253_402_300_799_999

/** A Date, a Temporal instant or zoned time, an RFC 3339 string, or milliseconds since 1970. */
export type TimeInput = Date | TemporalTime | number | string

/** Tells a time from a duration where either may be given. Numbers and text are durations there. */
export const isTimeObject = (value: unknown): value is Date | TemporalTime =>
  types.isDate(value) || (findTemporalClass(value) !== undefined && !isTemporalDuration(value))

export function wireTime(value: TimeInput | undefined, field: string): Span | null {
  if (value === undefined) return null
  const ms = Math.ceil(parseTimeMs(value, field))
  if (!(Math.abs(ms) <= msMax) || value === null || typeof value === 'boolean') {
    throw invalidArgument(field, 'is not a time: give a Date, or milliseconds since 1970')
  }
  if (typeof value === 'number' && ms >= secondsMin && ms < secondsMax) {
    const meant = new Date(value * 1_000).toISOString()
    const what = `${value} is ${new Date(ms).toISOString()} in milliseconds`
    throw invalidArgument(field, `${what}; for ${meant} give ${value} * 1000`)
  }
  const seconds = Math.floor(ms / 1_000)
  return { seconds, nanos: (ms - seconds * 1_000) * 1_000_000 }
}

/**
 * A time in this range was almost certainly meant as seconds. As milliseconds it is before 1974, so
 * the task would run immediately.
 */
const [secondsMin, secondsMax] = [1e9, 1e11]

function parseTimeMs(value: TimeInput, field: string): number {
  const read = typeof value === 'string' ? readTime(value) : readTemporalTime(value)
  return read === undefined ? Number(value) : unwrapReading(read, field)
}

export function unwrapReading(read: Reading<number>, field: string): number {
  if (read.ok) return read.value
  throw invalidArgument(field, `${read.wrong}: ${read.howToFix}`)
}

export function wireDuration(
  given: number | TemporalDuration | undefined,
  field: string,
): Span | null {
  if (given === undefined) return null
  const read = readTemporalDuration(given)
  const ms = read === undefined ? (given as number) : unwrapReading(read, field)
  if (!(Math.abs(ms) <= msMax)) throw invalidArgument(field, 'must be a number of milliseconds')
  const whole = Math.ceil(ms)
  const seconds = Math.trunc(whole / 1_000)
  return { seconds, nanos: (whole - seconds * 1_000) * 1_000_000 }
}

export function wireTimes(times: readonly TimeInput[] | undefined, field: string): Span[] {
  return times?.flatMap((time, i) => wireTime(time, `${field}[${i}]`) ?? []) ?? []
}

export function wireDurations(
  all: readonly (number | TemporalDuration)[] | undefined,
  field: string,
): Span[] {
  return all?.flatMap((ms, i) => wireDuration(ms, `${field}[${i}]`) ?? []) ?? []
}

export const durationsOf = (all: readonly WireTime[]): number[] => all.map((one) => msOf(one) ?? 0)

export const datesOf = (all: readonly WireTime[]): Date[] =>
  durationsOf(all).map((ms) => new Date(ms))

export function dateOf(value: WireTime | null | undefined): Date | undefined {
  const ms = msOf(value)
  return ms === undefined ? undefined : new Date(ms)
}

export function msOf(value: WireTime | null | undefined): number | undefined {
  if (value === null || value === undefined) return undefined
  return Number(value.seconds ?? 0) * 1_000 + Math.ceil((value.nanos ?? 0) / 1_000_000)
}

/** The names of a wire enum without their prefix. */
type Short<P extends string, V> = V extends `${P}${infer N}` ? Exclude<N, 'UNSPECIFIED'> : never

/** `TASK_STATE_PENDING` → `PENDING`. A value newer than this client is returned as its number. */
export function shortName<P extends string, V>(prefix: P, value: V): Short<P, V> {
  const text = String(value)
  return (text.startsWith(prefix) ? text.slice(prefix.length) : text) as Short<P, V>
}

/** Like {@link shortName}, but undefined for the unspecified value. */
export function optionalName<P extends string, V>(prefix: P, value: V) {
  const name = shortName(prefix, value)
  return name === 'UNSPECIFIED' ? undefined : name
}

/** `PENDING` → `TASK_STATE_PENDING`; undefined becomes the unspecified value. */
export function wireEnum<P extends string, N extends string>(prefix: P, name: N | undefined) {
  return name === undefined ? (0 as const) : (`${prefix}${name}` as const)
}

export function wireEnums<P extends string, N extends string>(prefix: P, names: readonly N[] = []) {
  return names.map((name) => `${prefix}${name}` as const)
}

/** Copies the fields that need no conversion. It is too slow for hot paths. */
export function pick<T, K extends keyof T>(wire: T, ...keys: K[]): Pick<T, K> {
  return Object.fromEntries(keys.map((key) => [key, wire[key]])) as Pick<T, K>
}

/** Converts the given 64-bit fields, which are decoded as strings, to numbers. */
export function counts<T, K extends keyof T>(wire: T, ...keys: K[]): Record<K, number> {
  return Object.fromEntries(keys.map((key) => [key, Number(wire[key])])) as Record<K, number>
}

/** A message whose fields all have their default values. */
export const unset = <N extends MessageName>(name: N): MessageOutputs[N] =>
  apiCodec(name).decode(new Uint8Array(0))

export function pageOf(options: { readonly pageSize?: number; readonly pageToken?: string }) {
  return { pageSize: options.pageSize ?? 0, pageToken: options.pageToken ?? '' }
}

export function definedKeys(object: object): string[] {
  return Object.entries(object).flatMap(([key, value]) => (value === undefined ? [] : key))
}

export function withoutUnset<T>(fields: { [K in keyof T]: T[K] | undefined }): T {
  const set: Partial<T> = {}
  for (const key in fields) if (fields[key] !== undefined) set[key] = fields[key]
  return set as T
}

/** The path of each field in an update mask. */
export type Paths<T> = Readonly<Record<keyof T, string>>

/**
 * Builds the update mask for the settings that are defined. Throws if a setting is not in `paths`.
 */
export function maskOf(
  settings: object,
  paths: Readonly<Record<string, string>>,
  refusal = 'is not a field',
): string[] {
  return definedKeys(settings).map((name) => {
    if (Object.hasOwn(paths, name)) return paths[name] as string
    throw invalidArgument(name, `${refusal}; ${adviseName(name, Object.keys(paths))}`)
  })
}

/**
 * Builds the update mask like {@link maskOf}, but names the single fields of the policies in
 * `parts`, so that their other fields stay. An empty policy is named whole, which resets it.
 */
export function deepMaskOf<Settings extends object>(
  settings: Settings,
  paths: Readonly<Record<string, string>>,
  parts: { readonly [Name in keyof Settings]?: Readonly<Record<string, string>> },
  refusal?: string,
): string[] {
  const outer = maskOf(settings, paths, refusal)
  return (definedKeys(settings) as (keyof Settings)[]).flatMap((name, at) => {
    const path = outer[at] as string
    const inner = parts[name] ? maskOf(settings[name] ?? {}, parts[name]) : []
    return inner.length === 0 ? [path] : inner.map((one) => `${path}.${one}`)
  })
}
