// Implements CreateGroup and AddChildren of TaskService. A group is a parent task that waits for
// its children. They share a shard, so each call is one atomic command.

import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { hashContent } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { idOf, type NewChild } from '#machine'
import type { CallContext } from '#engine/api/request/context'
import type { Methods } from '#engine/api/request/methods'
import {
  computeRequestHash,
  isRefused,
  type Located,
  readShard,
} from '#engine/api/request/shard-calls'
import { checkRequestId, required } from '#engine/api/request/validate'
import { dedupeWarnings, type Warning } from '#engine/api/request/warnings'
import {
  checkMember,
  childReferences,
  buildChildren,
  parseWaitPolicy,
  withJobPolicies,
} from './group-input.ts'
import { assertSameJob, withJobPolicy } from '../input/job-policy.ts'
import { hashTaskContent, buildNewTask, collectReferences } from '../input/new-task.ts'
import {
  requireAccepted,
  foundToWire,
  locateTask,
  type TaskContext,
  writeTask,
  type WrittenTask,
} from '../calls/task-calls.ts'
import {
  assertNotDraining,
  resolveReferences,
  type TaskReferences,
} from '../input/task-defaults.ts'
import { recordForms } from '../input/record-forms.ts'
import { readRequestTime } from '../input/task-input.ts'

/** The maximum number of tasks to read from a shard in one call. */
const readPerCallMax = 100

export const groupMethods: Methods<'TaskService', TaskContext> = {
  async CreateGroup(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const task = withJobPolicy(context.view, '', required(v, 'task', request.task))
    const own = collectReferences(task, '')
    const given = withJobPolicies(context, request.children, own.namespace)
    const references = childReferences(v, given, own.namespace)
    const policy = parseWaitPolicy(v, 'policy', request.policy)
    checkMember(v, 'task.', task)
    await resolveReferences(context, [own, ...references], call)
    await recordForms(context, [own, ...references], call)
    const origin = { position: 0, serial: 0, path: 'task.', requestId, references: own }
    const root = buildNewTask(context, task, { ...origin, ...readRequestTime(context) }, v)
    const { name: parent } = root
    const siblings = { parent, stage: 'before', children: given, references } as const
    const { children, warnings } = buildChildren(context, v, siblings)
    await admitGroup(context, parent, [own, ...references], call)
    const seals = !request.leaveOpen
    const members = children.map(({ name, contentHash }) => [name, contentHash])
    const content = hashContent(hashTaskContent(task), policy, seals, members)
    const requestHash = computeRequestHash(context, 'create', requestId, content)
    const { key, definition } = root.command
    const command = {
      type: 'CreateGroup',
      key,
      definition,
      requestHash,
      policy,
      children,
      seals,
    } as const
    const written = await writeTask(context, parent, command, call)
    assertSameJob(context.view, root, written.outcome)
    const isKept = root.keepsExisting && isRefused(written.outcome, 'TASK_EXISTS')
    return {
      existing: isKept || requireAccepted(written.outcome, key).repeated,
      task: parentToWire(written),
      childIds: isKept ? [] : children.map((child) => idOf(child.key)),
      warnings: dedupeWarnings([...root.warnings, ...warnings]),
    }
  },

  async AddChildren(context, request, call) {
    const v = new Violations()
    checkRequestId(v, request.requestId)
    const parent = locateTask(context, v, request)
    const token = Number(request.leaseToken)
    const { seal: seals } = request
    if (token !== 0 && seals) v.add('seal', 'is not for an attempt, whose success seals its group')
    if (token === 0 && request.policy)
      v.add('policy', 'needs lease_token: the policy of a group is fixed')
    const policy = request.policy ? parseWaitPolicy(v, 'policy', request.policy) : undefined
    const given = withJobPolicies(context, request.children, parent.namespace)
    const references = childReferences(v, given, parent.namespace)
    await resolveReferences(context, references, call)
    await recordForms(context, references, call)
    const stage = token === 0 ? 'before' : 'started'
    const siblings = { parent, stage, children: given, references } as const
    const { children, warnings } = buildChildren(context, v, siblings)
    await admitChildren(context, parent, { children, references }, call)
    const command = {
      type: 'AddChildren',
      key: parent.key,
      token,
      policy,
      children,
      seals,
    } as const
    const written = await writeTask(context, parent, command, call)
    const addedCount = requireAccepted(written.outcome, parent.key).changedCount ?? 0
    if (token !== 0 && addedCount < children.length) {
      const starter = { task: written.task, shard: parent.shard }
      warnings.push(...(await afterWrite(warnOfReusedGroups(context, starter, children, call))))
    }
    return {
      addedCount,
      task: parentToWire(written),
      childIds: children.map((child) => idOf(child.key)),
      warnings: dedupeWarnings(warnings),
    }
  },
}

/**
 * Warns when an attempt starts a nested group that it has itself filled and sealed. Clients take a
 * sealed group for the work of an earlier attempt, and do not send its children. A call that is
 * merely resent finds its group still open.
 */
async function warnOfReusedGroups(
  context: TaskContext,
  { task: parent, shard }: Pick<WrittenTask, 'task'> & Pick<Located, 'shard'>,
  children: readonly NewChild[],
  call: CallContext,
): Promise<Warning[]> {
  const groups = children
    .filter(({ group, keepsExisting }) => group !== undefined && !keepsExisting)
    .slice(-readPerCallMax)
  if (groups.length === 0 || parent?.lease === undefined) return []
  // An attempt can be granted in the very millisecond in which the previous one ended.
  const sinceMs = Math.max(parent.lease.grantedAtMs, (parent.attempts.at(-1)?.endedAtMs ?? 0) + 1)
  const { tasks } = await readShard(context, shard, { tasks: groups.map(({ key }) => key) }, call)
  return groups.flatMap((group, at) => {
    const { createdAtMs = 0, extra } = tasks[at] ?? {}
    if (createdAtMs < sinceMs || extra?.family?.before?.state === 'OPEN') return []
    const message =
      `is ${JSON.stringify(group.name)}, a group that this attempt has already started and ` +
      'sealed, so no children are added to it; give each group its own name'
    return {
      code: 'GROUP_NAME_REUSED',
      field: `children[${children.indexOf(group)}].name`,
      message,
    }
  })
}

/**
 * Throws if a quota or a draining queue refuses the group. If the parent already exists, the call
 * creates nothing and is always admitted.
 */
async function admitGroup(
  context: TaskContext,
  { shard, key }: Located,
  references: readonly TaskReferences[],
  call: CallContext,
): Promise<void> {
  try {
    assertNotDraining(context, references)
    await context.quotas.admit(references, call)
  } catch (error) {
    const [existing] = (await readShard(context, shard, { tasks: [key] }, call)).tasks
    if (existing === undefined) throw error
  }
}

/**
 * Throws if the children exceed a quota, not counting those that already exist. A draining queue
 * still accepts children, because their parent could not finish otherwise.
 */
async function admitChildren(
  context: TaskContext,
  parent: Located,
  added: { readonly children: readonly NewChild[]; readonly references: readonly TaskReferences[] },
  call: CallContext,
): Promise<void> {
  try {
    await context.quotas.admit(added.references, call)
  } catch (error) {
    if (!(error instanceof SchedulerError) || error.code !== 'OVERLOADED') throw error
    const isNew: boolean[] = []
    for (let at = 0; at < added.children.length; at += readPerCallMax) {
      const keys = added.children.slice(at, at + readPerCallMax).map(({ key }) => key)
      const read = await readShard(context, parent.shard, { tasks: [parent.key, ...keys] }, call)
      const [own, ...found] = read.tasks
      isNew.push(
        ...found.map((one) => one?.extra?.family?.link?.parentNumber !== (own?.number ?? 0)),
      )
    }
    await context.quotas.admit(
      added.references.filter((_, at) => isNew[at]),
      call,
    )
  }
}

function parentToWire({ task, shard, clockMs }: WrittenTask): Output<'Task'> | null {
  return task === undefined ? null : foundToWire({ task, shard, clockMs }, false)
}
