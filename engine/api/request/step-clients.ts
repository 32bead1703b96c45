// Says which clients can replay a job. A worker states what it knows in its label `schedd/steps`.

import type { TaskRecord } from '#machine'

interface NeededClient {
  /** The lowest value of the worker's label. */
  readonly stepLevel: number
  readonly release: string
  readonly what: string
}

const forSteps: NeededClient = { stepLevel: 1, release: '0.10.0', what: 'stored steps' }
const forSignals: NeededClient = { stepLevel: 2, release: '0.11.0', what: 'signals' }

export function findNeededClient({ extra }: TaskRecord): NeededClient | undefined {
  // Code from before signals would pay without the approval, or despite an early rejection.
  if (extra?.earlySignals !== undefined) return forSignals
  if (extra?.steps === undefined) return undefined
  return extra.steps.list.some(({ kind }) => kind === 'SIGNAL') ? forSignals : forSteps
}

/** Any value of the label stands for steps, since 0.10.0 asks only whether a worker has it. */
export function readStepLevel(labels: Readonly<Record<string, string>>): number {
  return 'schedd/steps' in labels ? Math.max(1, Number(labels['schedd/steps']) || 1) : 0
}
