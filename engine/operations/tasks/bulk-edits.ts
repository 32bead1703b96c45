// Defines the edits that bulk operations make to unfinished tasks: new labels, and a new policy.

import { isDeepStrictEqual } from 'node:util'
import type { OperationRequest } from '#engine/catalog/operation-record'
import { decodeSpec, type Spec, withSpec } from '#engine/shard/codec/task-spec'
import type { TaskDefinition } from '#machine'
import { apiLimits } from '#proto'
import {
  findTimeoutProblem,
  readPolicyChange,
  withPolicy,
} from '#engine/api/tasks/input/policy-change'

export interface BulkEdit {
  /** Returns the edited definition, or undefined if the edit changes nothing. */
  readonly apply: (before: TaskDefinition, request: OperationRequest) => TaskDefinition | undefined
  /** Says why an edited definition must not be stored, if it must not. */
  readonly findProblem: (after: TaskDefinition, request: OperationRequest) => string | undefined
}

export const labelEdit: BulkEdit = {
  apply(before, { details }) {
    const spec = decodeSpec(before.spec)
    const set = (details['setLabels'] ?? {}) as Spec['labels']
    const removed = new Set((details['removeLabels'] ?? []) as readonly string[])
    const remaining = Object.entries(spec.labels).filter(([name]) => !removed.has(name))
    const labels = { ...Object.fromEntries(remaining), ...set }
    if (isDeepStrictEqual(labels, { ...spec.labels })) return undefined
    return withSpec(before, { ...spec, labels })
  },
  findProblem(after) {
    const count = Object.keys(decodeSpec(after.spec).labels).length
    if (count <= apiLimits.labelCountMax) return undefined
    return `it would have ${count} labels, and at most ${apiLimits.labelCountMax} are allowed`
  },
}

export const policyEdit: BulkEdit = {
  apply(before, request) {
    const after = withPolicy(before, readPolicyChange(request))
    return isDeepStrictEqual(listPolicyParts(before), listPolicyParts(after)) ? undefined : after
  },
  findProblem: (after, request) => findTimeoutProblem(after, readPolicyChange(request)),
}

function listPolicyParts({ attemptTimeoutMs, retry, spec }: TaskDefinition): unknown[] {
  return [
    attemptTimeoutMs,
    { ...retry, waitsMs: retry.waitsMs ?? [] },
    decodeSpec(spec).retryPolicy,
  ]
}
