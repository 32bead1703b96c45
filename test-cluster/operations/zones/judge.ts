// Decides from what an application has seen whether the cluster has kept its promise: despite one
// sick part, every task starts within 30 s, and calls are as fast as before within 30 s.

export const promisedMs = 30_000
/** Calls may slow down by this factor and margin, because the nodes share the machine's CPUs. */
const noise = { factor: 2, marginMs: 50 } as const
/** Calls that were slower than this before the fault do not excuse slow ones after it. */
const healthyMsMax = 100
/** A call that takes this long has waited for a timeout, which a percentile could hide. */
const stalledMs = 1_000

export interface CallSample {
  readonly kind: string
  readonly beganMs: number
  readonly tookMs: number
  readonly error?: string
}

export interface Observations {
  readonly faultMs: number
  /** The due time of each acknowledged task, and of each run of the schedule. */
  readonly due: ReadonlyMap<string, number>
  /** The times at which each task has reached its receiver or handler. */
  readonly starts: ReadonlyMap<string, readonly number[]>
  readonly calls: readonly CallSample[]
  /** How often a task of the limited queue began although the queue was at its limit. */
  readonly overrunCount: number
}

export interface Verdict {
  readonly violations: readonly string[]
  readonly taskCount: number
  readonly repeatedCount: number
  readonly lateMsMax: number
  readonly failedCallCount: number
  /** The time from the fault to the start of the last call that failed or stalled. */
  readonly disturbedMs: number
  /** The 90th percentile of the calls before the fault, and of those from 30 s after it. */
  readonly callMs: { readonly before: number; readonly after: number }
}

export function judge({ faultMs, due, starts, calls, overrunCount }: Observations): Verdict {
  const violations: string[] = []
  const report = (what: string, examples: readonly string[]): void => {
    if (examples.length > 0)
      violations.push(`${examples.length} ${what}: ${examples.slice(0, 4).join(', ')}`)
  }
  const tasks = [...due].map(([name, dueMs]) => ({
    name,
    lateMs: (starts.get(name)?.[0] ?? Infinity) - dueMs,
  }))
  const nameTasks = (matches: (lateMs: number) => boolean): string[] =>
    tasks.filter(({ lateMs }) => matches(lateMs)).map(({ name }) => name)
  report(
    'tasks never started',
    nameTasks((ms) => ms === Infinity),
  )
  report(
    'tasks were over 30 s late',
    nameTasks((ms) => ms > promisedMs && ms < Infinity),
  )
  report(
    'tasks started early',
    nameTasks((ms) => ms < 0),
  )
  if (overrunCount > 0) violations.push(`${overrunCount} tasks exceeded their queue's limit`)

  const before = calls.filter(({ beganMs, tookMs }) => beganMs + tookMs < faultMs)
  const after = calls.filter(({ beganMs }) => beganMs >= faultMs + promisedMs)
  const callMs = { before: computeP90(before), after: computeP90(after) }
  report('calls failed or stalled before the fault', before.filter(isBad).map(describeCall))
  report('calls failed or stalled after 30 s', after.filter(isBad).map(describeCall))
  if (callMs.after > noise.factor * Math.min(callMs.before, healthyMsMax) + noise.marginMs)
    violations.push(`calls take ${callMs.after} ms instead of ${callMs.before}`)
  if (tasks.length === 0 || before.length === 0 || after.length === 0)
    violations.push('the load did not run')
  return {
    violations,
    taskCount: tasks.length,
    repeatedCount: [...starts.values()].filter((times) => times.length > 1).length,
    lateMsMax: Math.max(0, ...tasks.map(({ lateMs }) => lateMs).filter(Number.isFinite)),
    failedCallCount: calls.filter(({ error }) => error !== undefined).length,
    disturbedMs: Math.max(0, ...calls.filter(isBad).map(({ beganMs }) => beganMs - faultMs)),
    callMs,
  }
}

/** A run is within a stated limit only if that limit covers every violation. */
export function decideOutcome(
  violations: readonly string[],
  statedLimit: RegExp | undefined,
): 'passed' | 'stated limit' | 'FAILED' {
  if (violations.length === 0) return 'passed'
  return violations.every((text) => statedLimit?.test(text) === true) ? 'stated limit' : 'FAILED'
}

function isBad({ error, tookMs }: CallSample): boolean {
  return error !== undefined || tookMs >= stalledMs
}

function describeCall({ kind, error, tookMs }: CallSample): string {
  return `${kind} (${error ?? `${tookMs} ms`})`
}

function computeP90(calls: readonly CallSample[]): number {
  const times = calls.map(({ tookMs }) => tookMs).sort((a, b) => a - b)
  return times[Math.floor(0.9 * times.length)] ?? 0
}
