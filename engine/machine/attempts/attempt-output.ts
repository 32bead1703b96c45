// Maintains the output of an attempt: the log lines and progress counters that its handler sends
// while it runs.
//   ATTEMPT-3. A log is bounded, and keeps its newest lines. A numbered line that is sent again is
//       kept once.

import type { TouchedLease } from '../command.ts'
import { limits } from '../limits.ts'
import type { LogLine } from '../records/log-lines.ts'
import type { AttemptOutput } from '../records/records.ts'

const noOutput: AttemptOutput = { done: 0, total: 0, log: [] }
/** The approximate size of a log line without its message. */
const lineBytes = 32

/**
 * Merges a progress report into the output. Returns `before` itself if the report has nothing new.
 */
export function mergeOutput(
  before: AttemptOutput | undefined,
  { progress, output: sent = noOutput }: TouchedLease,
): AttemptOutput | undefined {
  const old = before ?? noOutput
  const { done, total } = progress === undefined ? old : sent
  const added: LogLine[] = []
  let last = old.log.at(-1)?.number ?? 0
  for (const line of sent.log) {
    if (line.number !== 0 && line.number <= last) continue
    last = line.number || last + 1
    added.push({ ...line, number: last, message: cutText(line.message, limits.logLineCharsMax) })
  }
  const steps = hasOtherSteps(old, sent) ? sent.steps : old.steps
  const isSame = done === old.done && total === old.total && steps === old.steps
  if (added.length === 0 && isSame) return before
  const log = keepNewestLines([...old.log, ...added], limits.logCharsMax)
  return { done, total, log, ...(steps && { steps }) }
}

/** Compares only names, because each report arrives at a slightly different start time. */
function hasOtherSteps({ steps: old = [] }: AttemptOutput, { steps }: AttemptOutput): boolean {
  if (steps === undefined) return false
  return steps.length !== old.length || steps.some(({ name }, at) => name !== old[at]?.name)
}

/** Trims the log to the smaller limit that applies once a later attempt has ended. */
export function trimOlderLog({ done, total, log }: AttemptOutput): AttemptOutput {
  return { done, total, log: keepNewestLines(log, limits.olderLogCharsMax) }
}

export function keepNewestLines(log: readonly LogLine[], charsMax: number): readonly LogLine[] {
  const newest = log.slice(-limits.logLinesMax)
  let chars = 0
  const dropped = newest.findLastIndex(({ message }) => (chars += message.length) > charsMax)
  return newest.slice(dropped + 1)
}

export function logBytes(output: Pick<AttemptOutput, 'log'> | undefined): number {
  if (output === undefined) return 0
  return output.log.reduce((sum, { message }) => sum + lineBytes + message.length, 0)
}

/**
 * Truncates the text without splitting a surrogate pair. Half a pair cannot be encoded, so the text
 * would read back differently from disk.
 */
export function cutText(text: string, max: number): string {
  if (text.length <= max) return text
  const last = text.charCodeAt(max - 1)
  const splitsPair = last >= 0xd800 && last <= 0xdbff
  return text.slice(0, max - (splitsPair ? 1 : 0))
}
