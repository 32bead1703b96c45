// The sequential model of one task, for the linearizability check (linearizable.ts). Its state is
// whether the task exists, its payload, and whether it has ended. Attempts are not modelled: a task
// may end at any moment, and the model assumes that it does when a client first observes that.

import type { TaskStory, TaskWrite } from '../history.ts'
import { type Call, isLinearizable, type Model, type Verdict } from './linearizable.ts'

interface ModelTask {
  /** The payload, or undefined if the task does not exist. */
  readonly body: string | undefined
  readonly isOver: boolean
}

type Op = Call &
  (
    | { readonly type: 'read'; readonly body: string | undefined; readonly isOver: boolean }
    | { readonly type: 'write'; readonly write: TaskWrite; readonly isKnown: boolean }
    /** A refused write whose error code reveals the task's state. */
    | { readonly type: 'told'; readonly is: 'over' | 'gone' | 'not over' }
  )

const model: Model<ModelTask, Op> = {
  initial: { body: undefined, isOver: false },
  step,
  nameOf: ({ body, isOver }) => `${body} ${isOver}`,
}

/** The search keeps a bit for each call, and longer histories are truncated. */
const opsMax = 120

export function judgeRegister(story: TaskStory): { verdict: Verdict; looked: number } {
  const ops = [...story.writes.flatMap(toWriteOps), ...story.readings.map(toReadOp)]
  ops.sort((a, b) => a.invokedMs - b.invokedMs)
  const kept = ops.slice(0, opsMax)
  return { verdict: isLinearizable(kept, model), looked: story.readings.length }
}

function toReadOp(reading: TaskStory['readings'][number]): Op {
  return { type: 'read', ...reading }
}

const stateByErrorCode: Readonly<Record<string, 'over' | 'gone' | 'not over'>> = {
  TASK_ENDED: 'over',
  TASK_NOT_FOUND: 'gone',
  TASK_NOT_ENDED: 'not over',
  TASK_IN_FLIGHT: 'not over',
}

function toWriteOps(write: TaskWrite): Op[] {
  const { invokedMs, answeredMs, outcome, code, isBulk } = write
  if (outcome === 'refused') {
    const is = stateByErrorCode[code]
    return is === undefined ? [] : [{ type: 'told', is, invokedMs, answeredMs }]
  }
  const isKnown = outcome === 'done' && isBulk !== true
  const endMs = isKnown ? answeredMs : Number.POSITIVE_INFINITY
  return [{ type: 'write', write, isKnown, invokedMs, answeredMs: endMs }]
}

function step(copy: ModelTask, op: Op): ModelTask | undefined {
  switch (op.type) {
    case 'read':
      if (op.body !== copy.body) return undefined
      if (!op.isOver && copy.isOver) return undefined
      return { ...copy, isOver: op.isOver }
    case 'told':
      if (op.is === 'gone') return copy.body === undefined ? copy : undefined
      if (copy.body === undefined) return undefined
      if (op.is === 'over') return { ...copy, isOver: true }
      return copy.isOver ? undefined : copy
    case 'write':
      return applyWrite(copy, op.write)
  }
}

function applyWrite(copy: ModelTask, { type, definition }: TaskWrite): ModelTask | undefined {
  if (type === 'create') {
    if (copy.body !== undefined || definition === undefined) return undefined
    return { body: definition.body, isOver: false }
  }
  if (copy.body === undefined) return undefined
  switch (type) {
    case 'delete':
      return { body: undefined, isOver: false }
    case 'redrive':
      // A successful redrive implies that the task had failed, even if no client saw that.
      return { body: definition?.body, isOver: false }
    case 'cancel':
      // Cancelling a cancelled task succeeds again. Other final states show up as refusals.
      return { ...copy, isOver: true }
    case 'purge':
    case 'relabel':
      return copy
    default:
      return copy.isOver ? undefined : { ...copy, body: definition?.body ?? copy.body }
  }
}
