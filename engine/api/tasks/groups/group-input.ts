// Validates the children and the policy of a group, which is a parent task that waits for its child
// tasks.

import { invalid, type Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import { hashContent } from '#engine/kernel/hash'
import { limits, type NewChild, type Stage, type WaitPolicy } from '#machine'
import { apiLimits, type MessageOutputs, snakeCase } from '#proto'
import { estimateDefinitionBytes } from '#engine/api/request/entry-size'
import type { Located } from '#engine/api/request/shard-calls'
import { checkSpan, type InputContext, required, tooMany } from '#engine/api/request/validate'
import type { Warning } from '#engine/api/request/warnings'
import { keyOfChild } from './child-id.ts'
import { withJobPolicy } from '../input/job-policy.ts'
import { collectReferences } from '../input/new-task.ts'
import type { TaskContext } from '../calls/task-calls.ts'
import {
  checkReferences,
  inherit,
  inputRules,
  type TaskReferences,
} from '../input/task-defaults.ts'
import { parseTaskDefinition, readRequestTime } from '../input/task-input.ts'
import { checkSqsPayload } from '../input/sqs-payload.ts'
import { newTaskWarnings } from '../input/task-warnings.ts'

type WireChild = Omit<MessageOutputs['Child'], 'task'> & { readonly task: WireTask | null }

export function parseWaitPolicy(
  v: Violations,
  field: string,
  policy: MessageOutputs['GroupPolicy'] | null,
): WaitPolicy {
  const toleratedFailures = policy?.toleratedFailures ?? 0
  if (toleratedFailures < -1)
    v.add(`${field}.tolerated_failures`, 'must be 0 or more, or -1 for all')
  const { groupTimeoutMsMin: min, groupTimeoutMsMax: max } = apiLimits
  const timeout = { field: `${field}.timeout`, value: policy?.timeout }
  const timeoutMs = checkSpan(v, timeout, { unset: limits.waitTimeoutMsDefault, min, max })
  return { toleratedFailures, timeoutMs }
}

/** Rejects the options that neither the parent nor a child of a group may have. */
export function checkMember(v: Violations, path: string, task: WireTask): void {
  for (const field of ['dedupe', 'orderingKey'] as const) {
    if (task[field]) v.add(path + snakeCase(field), 'is not possible in a group; leave it out')
  }
  if (task.ifExists === 'IF_EXISTS_REPLACE') {
    v.add(`${path}if_exists`, 'can not be REPLACE in a group; use KEEP, or update the task')
  }
}

export function withJobPolicies(
  { view }: TaskContext,
  children: readonly WireChild[],
  namespace: string,
): WireChild[] {
  return children.map((child) => {
    const task = child.task && withJobPolicy(view, namespace, child.task)
    return task === child.task ? child : { ...child, task }
  })
}

/** Lists the resources that each child refers to. Throws if there are too many children. */
export function childReferences(
  v: Violations,
  children: readonly WireChild[],
  namespace: string,
): TaskReferences[] {
  if (children.length > apiLimits.batchCountMax) {
    v.add('children', `${tooMany(children, apiLimits.batchCountMax)}; add the rest by AddChildren`)
    v.check()
  }
  return children.map(({ task }) => ({ ...collectReferences(task ?? {}, namespace), namespace }))
}

interface Siblings {
  readonly parent: Located
  readonly stage: Stage
  readonly children: readonly WireChild[]
  /** The resources that each child refers to, in the same order as `children`. */
  readonly references: readonly TaskReferences[]
}

/** Validates the children and builds their definitions. Throws one error with all violations. */
export function buildChildren(
  context: TaskContext,
  v: Violations,
  { parent, stage, children, references }: Siblings,
): { readonly children: NewChild[]; readonly warnings: Warning[] } {
  const { namespace } = parent
  const rules = { violations: v, ...readRequestTime(context), ...inputRules(context, namespace) }
  const warnings: Warning[] = []
  const names = new Set<string>()
  let bytes = 0
  const made = children.map((child, at): NewChild => {
    const { name, group, runIfFailed: runsIfFailed } = child
    const path = stage === 'called' ? '' : `children[${at}].`
    const task = required(v, `${path}task`, child.task)
    if (names.has(name)) v.add(`${path}name`, 'is that of an earlier child; choose another')
    names.add(name)
    checkChild(v, path, child, namespace)
    const key = keyOfChild(parent.key, stage, name)
    const jitter = { stableKey: key, random: context.random }
    const input: InputContext = { ...rules, path: `${path}task.`, jitter }
    checkReferences(context, references[at] as TaskReferences, input)
    const definition = parseTaskDefinition(inherit(context, namespace, task), input)
    bytes += estimateDefinitionBytes(definition)
    if (bytes > apiLimits.childrenBytesMax) throw invalid('children', describeExcess(at))
    if (task.target?.queue?.sqs && !v.any) checkSqsPayload(v, input.path, definition.spec)
    if (!v.any) warnings.push(...newTaskWarnings(input.path, task, definition))
    const after = [...new Set(child.after)].map((one) => keyOfChild(parent.key, stage, one))
    const keepsExisting = task.ifExists === 'IF_EXISTS_KEEP'
    return {
      key,
      name,
      definition,
      // The hash identifies a repeat of the same child. It omits the due time, because a retried
      // handler computes a different one.
      contentHash: hashContent(task.payload, task.target, after, group !== null),
      keepsExisting,
      isJob: (keepsExisting && task.asGiven !== undefined) || undefined,
      after,
      runsIfFailed,
      group: group === null ? undefined : parseWaitPolicy(v, `${path}group`, group),
    }
  })
  v.check()
  return { children: made, warnings }
}

function describeExcess(fittingCount: number): string {
  return (
    `are larger than ${apiLimits.childrenBytesMax >> 20} MiB with what they inherit from their ` +
    `jobs; send at most ${fittingCount} in this call, and the others with AddChildren`
  )
}

function checkChild(v: Violations, path: string, child: WireChild, namespace: string): void {
  const { name, task, after, group, runIfFailed } = child
  const { childNameBytesMax, predecessorCountMax } = apiLimits
  if (name === '' || Buffer.byteLength(name) > childNameBytesMax || /[\p{Cc}\p{Cs}]/u.test(name)) {
    v.add(
      `${path}name`,
      `must be 1 to ${childNameBytesMax} bytes of UTF-8 without control characters`,
    )
  }
  if (after.length > predecessorCountMax) {
    v.add(`${path}after`, `${tooMany(after, predecessorCountMax)}; make them a group of their own`)
  }
  if (after.length > 0 && group !== null) {
    const why = 'its children would not wait; let the handler of this child start them'
    v.add(`${path}group`, `can not be combined with after: ${why}`)
  }
  if (runIfFailed && after.length === 0) v.add(`${path}run_if_failed`, 'needs after')
  if (task?.taskId) v.add(`${path}task.task_id`, 'has to be empty: the id follows from the name')
  if (task?.namespace && task.namespace !== namespace) {
    v.add(`${path}task.namespace`, `has to be empty, or that of its parent: ${namespace}`)
  }
  checkMember(v, `${path}task.`, task ?? {})
}
