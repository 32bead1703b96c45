// Sorts a job's ended tasks into the equal steps of time that its charts show.

import type { Task, TaskState } from '#web/messages'

export interface ActivityStep {
  readonly startMs: number
  readonly counts: Partial<Record<TaskState, number>>
  /** How long the last attempts of the step's tasks took. */
  readonly durationsMs: number[]
}

export interface Activity {
  readonly stepMs: number
  readonly steps: readonly ActivityStep[]
}

const minuteMs = 60_000
const dayMs = 1_440 * minuteMs
const roundStepsMs = [10_000, ...[1, 5, 15, 60, 360].map((minutes) => minutes * minuteMs)]
const stepsMax = 90

/** The steps reach from the earliest end to `nowMs`, so a job that has stopped shows as a gap. */
export function sortIntoSteps(tasks: readonly Task[], nowMs: number): Activity {
  const endsMs = tasks.map(({ endTime = '' }) => Date.parse(endTime))
  // The browser's clock may be behind the cluster's.
  const [fromMs, untilMs] = [Math.min(nowMs, ...endsMs), Math.max(nowMs, ...endsMs)]
  const leastMs = (untilMs - fromMs) / stepsMax
  const stepMs = roundStepsMs.find((ms) => ms >= leastMs) ?? Math.ceil(leastMs / dayMs) * dayMs
  const first = Math.floor(fromMs / stepMs)
  const steps = Array.from(
    { length: Math.floor(untilMs / stepMs) - first + 1 },
    (_, at): ActivityStep => ({ startMs: (first + at) * stepMs, counts: {}, durationsMs: [] }),
  )
  for (const task of tasks) {
    const { state, endTime = '', lastStartTime = task.startTime, started } = task
    const endMs = Date.parse(endTime)
    const step = steps[Math.floor(endMs / stepMs) - first]
    if (step === undefined || state === undefined) continue
    step.counts[state] = (step.counts[state] ?? 0) + 1
    // A task that has expired, or has waited for its children, ended later than its last attempt.
    if (lastStartTime === undefined || started || state === 'TASK_STATE_EXPIRED') continue
    step.durationsMs.push(Math.max(0, endMs - Date.parse(lastStartTime)))
  }
  return { stepMs, steps }
}
