// Converts protobuf timestamps and durations to and from milliseconds.

export interface WireTimestamp {
  readonly seconds?: string | number
  readonly nanos?: number
}

/** Converts to milliseconds, rounded up so that a task is never early. Absent stays undefined. */
export function timestampMs(value: WireTimestamp | null | undefined): number | undefined {
  if (value === null || value === undefined) return undefined
  return Number(value.seconds ?? 0) * 1_000 + Math.ceil((value.nanos ?? 0) / 1_000_000)
}

export const durationMs = timestampMs

export function toTimestamp(ms: number): { seconds: string; nanos: number } | null {
  return ms <= 0 ? null : toDuration(ms)
}

export function toDuration(ms: number): { seconds: string; nanos: number } {
  const seconds = Math.floor(ms / 1_000)
  return { seconds: String(seconds), nanos: Math.round((ms - seconds * 1_000) * 1_000_000) }
}
