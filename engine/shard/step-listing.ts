// Lists a job's steps for an operator: the stored ones, and those that have begun without an
// outcome. Workers name the latter in their progress reports, so a step still takes one commit.

import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  type AttemptRecord,
  isSeenTimeout,
  type Lease,
  type Signal,
  type StepRecord,
  type TaskRecord,
} from '#machine'
import { stepToWire } from './step-output.ts'

interface OpenStep {
  readonly name: string
  readonly state: 'RUNNING' | 'TIMED_OUT' | 'INTERRUPTED'
  readonly token: number
  readonly startedAtMs: number
  readonly endedAtMs: number
}

/** Lists the steps in the order in which they began, and then the early signals. */
export function listStepsToWire(task: TaskRecord, isFull: boolean): Output<'JobStep'>[] {
  const byName = new Map(task.extra?.steps?.list.map((step) => [step.name, step]))
  const open = new Map<string, OpenStep>()
  for (const step of listOpenSteps(task)) {
    const stored = byName.get(step.name)
    // A worker does not report the end of a step, other than by storing its outcome.
    const isOver = stored && (stored.state !== 'RETRYING' || stored.token >= step.token)
    if (!isOver) open.set(step.name, step)
  }
  for (const step of open.values()) {
    if (!byName.has(step.name)) byName.set(step.name, buildUnstoredStep(step))
  }
  const steps = [...byName.values()].sort((a, b) => a.startedAtMs - b.startedAtMs)
  const begun = steps.map((step): Output<'JobStep'> => {
    const wire = stepToWire(step, isFull)
    if (isSeenTimeout(step)) return { ...wire, state: 'STEP_STATE_TIMED_OUT' }
    const { state, endedAtMs = 0 } = open.get(step.name) ?? {}
    return state ? { ...wire, state: `STEP_STATE_${state}`, endTime: toTimestamp(endedAtMs) } : wire
  })
  const early = task.extra?.earlySignals ?? []
  return [...begun, ...early.map((signal) => earlySignalToWire(signal, isFull))]
}

function earlySignalToWire(signal: Signal, isFull: boolean): Output<'JobStep'> {
  const { name, result, sender, arrivedAtMs: atMs } = signal
  const blank = buildUnstoredStep({ name, token: 0, startedAtMs: atMs, endedAtMs: atMs })
  const wire = stepToWire({ ...blank, kind: 'SIGNAL', result, sender }, isFull)
  return { ...wire, state: 'STEP_STATE_EARLY' }
}

/** Lists what the last attempt has left open, and then what the attempt in flight is running. */
function listOpenSteps({ state, attempts, lease }: TaskRecord): OpenStep[] {
  if (state === 'COMPLETED') return []
  const last = attempts.at(-1)
  const hasTimedOut = last?.outcome === 'TIMED_OUT' || last?.details?.kind === 'TIMEOUT'
  return [
    ...listReported(last, hasTimedOut ? 'TIMED_OUT' : 'INTERRUPTED', last?.endedAtMs ?? 0),
    ...listReported(lease, lease?.overrun === 'BEGUN' ? 'TIMED_OUT' : 'RUNNING', 0),
  ]
}

function listReported(
  attempt: AttemptRecord | Lease | undefined,
  state: OpenStep['state'],
  endedAtMs: number,
): OpenStep[] {
  // A job with a new idempotency key has started afresh.
  if (attempt === undefined || attempt.earlierKeyIndex !== undefined) return []
  const { token, output } = attempt
  return output?.steps?.map((step) => ({ ...step, state, token, endedAtMs })) ?? []
}

function buildUnstoredStep(step: Omit<OpenStep, 'state'>): StepRecord {
  const empty = { result: new Uint8Array(0), error: '', errorType: '', task: '', log: [] }
  return {
    ...step,
    ...empty,
    kind: 'RUN',
    state: 'RETRYING',
    attemptCount: 0,
    stepCountAtChange: 0,
  }
}
