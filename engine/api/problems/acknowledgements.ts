// A user acknowledges a known problem to silence it for a while. This file defines the stored
// record of an acknowledgement, and decides whether it still applies.
//   PROBLEM-3. An acknowledgement covers one occurrence of one problem, until it expires or the
//       problem gets worse. Readers check that themselves. acknowledgement-pruner.ts deletes
//       lapsed acknowledgements, so that they do not cover the next occurrence.

import { Packr } from 'msgpackr'
import type { ResourceRecord } from '#engine/catalog/resource-table'
import { memoized } from '#engine/kernel/caches'
import {
  findNewestDeadLetterMs,
  type Problem,
  type ProblemKind,
  type ProblemSeverity,
  severities,
} from './problem.ts'

export const acknowledgementLimits = {
  /** How long an acknowledgement lasts. */
  spanMsDefault: 86_400_000,
  spanMsMax: 30 * 86_400_000,
} as const

/** An acknowledgement is stored under its problem's key. Its property names are stored too. */
export interface Acknowledgement {
  readonly actor: string
  readonly note: string
  readonly atMs: number
  readonly untilMs: number
  /** The highest severity that the acknowledgement covers. */
  readonly severity: ProblemSeverity
  /** The acknowledgement ends when the problem's count reaches this number. 0 means no limit. */
  readonly endCount: number
  /** When the newest dead letter that it covers failed. */
  readonly newestMs?: number
}

const packr = new Packr({ useRecords: false })
const formatVersion = 1

export const decodeAcknowledgement = memoized(
  (record: ResourceRecord) => (packr.unpack(record.value) as [number, Acknowledgement])[1],
)

/** Encodes into a new buffer, since the packer returns a view of a much larger buffer. */
export const encodeAcknowledgement = (one: Acknowledgement): Uint8Array =>
  Buffer.from(packr.pack([formatVersion, one]))

/**
 * These problems stay acknowledged as they grow, since tasks are expected to pile up in a pause.
 */
const pauses: ReadonlySet<ProblemKind> = new Set(['QUEUE_PAUSED', 'NAMESPACE_PAUSED'])
/**
 * For these problems, a later `sinceMs` indicates a new occurrence. For other kinds, `sinceMs` also
 * advances during one occurrence.
 */
const kindsWithFixedStart: ReadonlySet<ProblemKind> = new Set([
  'QUEUE_PAUSED',
  'SCHEDULE_PAUSED',
  'DEAD_LETTERS',
  'TARGET_DISABLED',
])

/**
 * Computes how much worse a problem may get before its acknowledgement ends. The count has to
 * double: one more failure matters after one, but not after hundreds. Dead letters are the
 * exception, because hundreds of them may be months old, and must not hide today's.
 */
export function computeAcknowledgementBounds(
  problem: Problem,
): Pick<Acknowledgement, 'severity' | 'endCount' | 'newestMs'> {
  const { kind, severity, count } = problem
  if (kind === 'DEAD_LETTERS') {
    const newestMs = findNewestDeadLetterMs([problem])
    return { severity, endCount: count + 1, ...(newestMs > 0 && { newestMs }) }
  }
  if (pauses.has(kind)) return { severity: 'CRITICAL', endCount: 0 }
  return { severity, endCount: 2 * Math.max(1, count) }
}

export function covers(given: Acknowledgement, problem: Problem, nowMs: number): boolean {
  const isGraver = severities.indexOf(problem.severity) < severities.indexOf(given.severity)
  const hasGrown = given.endCount > 0 && problem.count >= given.endCount
  const isAnother = kindsWithFixedStart.has(problem.kind) && (problem.sinceMs ?? 0) > given.atMs
  // The count does not grow if old dead letters go while new ones come.
  const hasNewer = findNewestDeadLetterMs([problem]) > (given.newestMs ?? Infinity)
  return nowMs < given.untilMs && !isGraver && !hasGrown && !isAnother && !hasNewer
}
