// The catalog record of an acknowledgement, and whether it still covers its problem.
//   PROBLEM-3. An acknowledgement covers one episode of one problem, until its time is up or the
//       problem gets worse. Readers check that themselves; the sweeper removes what has lapsed, so
//       that it does not cover the next episode.

import { Packr } from 'msgpackr'
import type { ResourceRecord } from '#engine/catalog/resource-table'
import { memoized } from '#engine/kernel/caches'
import { type Problem, type ProblemKind, type ProblemSeverity, severities } from './problem.ts'

export const acknowledgementLimits = {
  /** How long an acknowledgement lasts. */
  spanMsDefault: 86_400_000,
  spanMsMax: 30 * 86_400_000,
} as const

/** Its key is that of its problem. The property names are a stored format. */
export interface Acknowledgement {
  readonly actor: string
  readonly note: string
  readonly atMs: number
  readonly untilMs: number
  /** The worst that it covers. */
  readonly severity: ProblemSeverity
  /** It ends at this count; 0: at none. */
  readonly endCount: number
}

const packr = new Packr({ useRecords: false })
const formatVersion = 1

export const acknowledgementOf = memoized(
  (record: ResourceRecord) => (packr.unpack(record.value) as [number, Acknowledgement])[1],
)

/** Copied, since the packer's result is a view of a much larger buffer. */
export const encodeAcknowledgement = (one: Acknowledgement): Uint8Array =>
  Buffer.from(packr.pack([formatVersion, one]))

/** That tasks pile up is what whoever pauses expects. */
const pauses: ReadonlySet<ProblemKind> = new Set(['QUEUE_PAUSED', 'NAMESPACE_PAUSED'])
/** Their `sinceMs` tells one episode from the next; that of the others moves on while they last. */
const dated: ReadonlySet<ProblemKind> = new Set([
  'QUEUE_PAUSED',
  'SCHEDULE_PAUSED',
  'DEAD_LETTERS',
  'TARGET_DISABLED',
])

/** Doubling, as for alerts: one more of hundreds changes nothing, but one more of one does. */
export function boundsFor({
  kind,
  severity,
  count,
}: Problem): Pick<Acknowledgement, 'severity' | 'endCount'> {
  if (pauses.has(kind)) return { severity: 'CRITICAL', endCount: 0 }
  return { severity, endCount: 2 * Math.max(1, count) }
}

export function covers(given: Acknowledgement, problem: Problem, nowMs: number): boolean {
  const isGraver = severities.indexOf(problem.severity) < severities.indexOf(given.severity)
  const hasGrown = given.endCount > 0 && problem.count >= given.endCount
  const isAnother = dated.has(problem.kind) && (problem.sinceMs ?? 0) > given.atMs
  return nowMs < given.untilMs && !isGraver && !hasGrown && !isAnother
}
