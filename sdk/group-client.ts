// `client.groups`: writes groups of any size from iterables, and reads what a task has waited for.
//   CLIENT-23. A group is sealed with or after its last child, and after the groups inside it. So a
//       writer that fails midway leaves it open, and one that finds it sealed has nothing to add.

import { apiLimits, type MessageInputs } from '../proto/index.ts'
import type { TraceContext } from './base/tracing.ts'
import type { Calls } from './calls.ts'
import type { NamespaceOptions, SubmittedTask } from './client-types.ts'
import { answered, invalidArgument, SchedulerError } from './errors.ts'
import { checkTaskInput } from './generated/checks.ts'
import { awaitedTaskOf } from './generated/from-wire.ts'
import { taskToWire } from './generated/to-wire.ts'
import type { AwaitedTask, TaskInput, TaskState } from './generated/types.ts'
import { elsewhere, flag, listOf, shape, text, whole } from './shape.ts'
import { roughBytesOf, wireTaskOf } from './task-codec.ts'
import { newRequestId } from './task-id.ts'
import { tracedCreate, withTrace } from './task-tracing.ts'
import { wireDuration, wireEnums } from './wire-values.ts'

export type AnyIterable<T> = Iterable<T> | AsyncIterable<T>

export interface GroupPolicy {
  /** How many children may fail, expire or be cancelled. Default 0. -1: all. */
  readonly toleratedFailures?: number | undefined
  /** The wait fails with WAIT_TIMEOUT after this. Default 30 days. */
  readonly timeoutMs?: number | undefined
}

export interface ChildInput {
  /** Unique among its siblings. Adding it again changes nothing. */
  readonly name: string
  readonly task: TaskInput
  /** It runs when these earlier siblings are over. */
  readonly after?: readonly string[] | undefined
  /** It runs even if some of `after` did not succeed. */
  readonly runIfFailed?: boolean | undefined
  /** Makes it a group, whose `task` runs after these. */
  readonly children?: AnyIterable<ChildInput> | undefined
  /** With `children`. */
  readonly policy?: GroupPolicy | undefined
}

export interface GroupInput {
  /** Runs last. With a `taskId` and `ifExists: 'KEEP'`, a second call finishes the first's work. */
  readonly task: TaskInput
  readonly children: AnyIterable<ChildInput>
  readonly policy?: GroupPolicy | undefined
  /** More follow by `add`, until `seal`. */
  readonly leaveOpen?: boolean | undefined
}

/** An attempt in flight. */
export interface HeldAttempt {
  readonly taskId: string
  readonly fencingToken: number
}

/** Where children are written. */
interface Parent {
  readonly request: MessageInputs['AddChildrenRequest']
  readonly seals: boolean
  /** A second try would add to this same group. Default: true. */
  readonly isResumable?: boolean
  /**
   * An inner group that is sealed already is not taken for the work of an earlier try. Its children
   * are sent anyway, so that the server refuses those that differ.
   */
  readonly checksSealed?: boolean
  readonly options: NamespaceOptions
  readonly trace: TraceContext | undefined
}

/** The children of one call. */
interface Part {
  readonly children: MessageInputs['Child'][]
  /** Its last child, if that is a group. */
  readonly inner?: ChildInput
  readonly isLast: boolean
}

/** Begins a name that tells a child's position, and not what it works on. */
export const positionMark = '#'
const partBytesMax = 1024 * 1024
/** Beyond these, only the names of groups are remembered, so that a stream needs little memory. */
const rememberedNamesMax = 10_000

/** A deadline holds for each of the calls that a method makes. */
export class GroupClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** Creates a task that runs when its children are over. Resolves once all are stored. */
  async create(group: GroupInput, options: NamespaceOptions = {}): Promise<SubmittedTask> {
    checkGroup(group, '')
    return await tracedCreate(group.task, async (trace) => {
      const { requestId = newRequestId() } = options
      const namespace = group.task.namespace || this.calls.scope(options).namespace
      const task = { ...withTrace(wireTaskOf(group.task, requestId), trace), namespace }
      const [policy, seals] = [policyToWire(group.policy), !group.leaveOpen]
      // Without KEEP a second try makes another group, and what this one stored would run twice.
      const isResumable = group.task.ifExists === 'KEEP'
      const parts = partsOf(group.children, trace, isResumable)
      try {
        const first = (await parts.next()).value as Part
        const leaveOpen = !(seals && first.isLast)
        const request = { task, policy, children: first.children, leaveOpen, requestId }
        const made = await naming(first, this.calls.call('CreateGroup', request, options))
        const { existing } = made
        const { taskId, awaited } = answered(made.task, 'CreateGroup')
        if (existing && awaited?.sealed) return { taskId, existing }
        const parent = { request: { namespace, taskId }, seals, options, trace, isResumable }
        if (existing) await this.send(parent, first)
        else await this.fillInner(parent, first, made.childIds, false)
        for await (const part of parts) await this.send(parent, part)
        return { taskId, existing }
      } finally {
        await parts.return()
      }
    })
  }

  /** Adds children to a group that was left open. */
  async add(
    taskId: string,
    children: AnyIterable<ChildInput>,
    options: NamespaceOptions = {},
  ): Promise<void> {
    await this.extend({ taskId }, children, options)
  }

  /** Says that no more children follow. */
  async seal(taskId: string, options: NamespaceOptions = {}): Promise<void> {
    const request = { ...this.calls.scope(options), taskId, seal: true }
    await this.calls.call('AddChildren', request, options)
  }

  /** Starts children of a running task, which then lasts until they are over. */
  async start(
    { taskId, fencingToken }: HeldAttempt,
    children: AnyIterable<ChildInput>,
    options: NamespaceOptions & { readonly policy?: GroupPolicy } = {},
  ): Promise<void> {
    if (!(fencingToken > 0)) throw invalidArgument('fencingToken', "is required: the attempt's")
    const policy = options.policy ? policyToWire(options.policy) : null
    await this.extend({ taskId, leaseToken: String(fencingToken), policy }, children, options)
  }

  /** The children or predecessors that a running task has waited for, with their results. */
  awaited(
    attempt: HeldAttempt | { readonly reportToken: string },
    options: NamespaceOptions & { readonly states?: readonly TaskState[] } = {},
  ): AsyncGenerator<AwaitedTask, void, undefined> {
    const held =
      'reportToken' in attempt
        ? { reportToken: attempt.reportToken }
        : { taskId: attempt.taskId, leaseToken: String(attempt.fencingToken) }
    const report = { ...this.calls.scope(options), ...held }
    const request = { report, states: wireEnums('TASK_STATE_', options.states), pageSize: 1_000 }
    return this.calls.list('ListAwaitedTasks', request, options, ({ tasks }) =>
      tasks.map(awaitedTaskOf),
    )
  }

  private async extend(
    to: Parent['request'] & { readonly taskId: string },
    children: AnyIterable<ChildInput>,
    options: NamespaceOptions,
  ): Promise<void> {
    const request = { ...this.calls.scope(options), ...to }
    await tracedCreate({}, async (trace) => {
      // A handler's retry may read other rows. But nothing says that an `add` is a second try.
      const checksSealed = to.leaseToken === undefined
      await this.sendAll({ request, seals: false, checksSealed, options, trace }, children)
      return to
    })
  }

  private async sendAll(parent: Parent, children: AnyIterable<ChildInput>): Promise<void> {
    const { trace, isResumable = true } = parent
    for await (const part of partsOf(children, trace, isResumable)) await this.send(parent, part)
  }

  private async send(parent: Parent, part: Part): Promise<void> {
    const { children } = part
    const seal = parent.seals && part.isLast
    if (children.length === 0 && !seal) return
    const request = { ...parent.request, children, seal }
    const added = await naming(part, this.calls.call('AddChildren', request, parent.options))
    await this.fillInner(parent, part, added.childIds, added.addedCount < children.length)
  }

  private async fillInner(
    outer: Parent,
    { inner }: Part,
    childIds: readonly string[],
    mayExist: boolean,
  ): Promise<void> {
    if (inner?.children === undefined) return
    const request = { namespace: outer.request.namespace ?? '', taskId: childIds.at(-1) ?? '' }
    // Another group may have had this position before. Only its children tell, so they are sent.
    const checksSealed = outer.checksSealed || inner.name.startsWith(positionMark)
    if (mayExist && !checksSealed) {
      const { task } = await this.calls.call('AddChildren', request, outer.options)
      if (task?.awaited?.sealed) return
    }
    await this.sendAll({ ...outer, request, seals: true, checksSealed }, inner.children)
  }
}

const begun = new WeakSet<object>()

/** A generator that has thrown or ended looks empty, which would seal its group too soon. */
export function unread<T>(items: AnyIterable<T>, field: string): AnyIterable<T> {
  const given = Object(items) as object
  if (given !== items || !(Symbol.iterator in given || Symbol.asyncIterator in given)) {
    throw invalidArgument(field, 'must be a list, or any other iterable')
  }
  if (begun.has(items)) throw invalidArgument(field, 'were read before: make a new iterator')
  if ('next' in items) begun.add(items)
  return items
}

/** In another call, the server would take a second child of this name for a retry of the first. */
export function claimName(names: Set<string>, { name, children }: ChildInput): void {
  if (names.has(name)) {
    const field = `children[${JSON.stringify(name)}].name`
    throw invalidArgument(field, 'is that of an earlier child; choose another')
  }
  if (children !== undefined || names.size < rememberedNamesMax) names.add(name)
}

/** Ends with a part that `isLast`, which may be empty. */
async function* partsOf(
  inputs: AnyIterable<ChildInput>,
  trace: TraceContext | undefined,
  isResumable: boolean,
): AsyncGenerator<Part, void, undefined> {
  const children: Part['children'] = []
  const names = new Set<string>()
  let bytes = 0
  let position = 0
  try {
    for await (const input of unread(inputs, 'children')) {
      const child = childToWire(input, `children[${position}]`, trace)
      claimName(names, input)
      position += 1
      const size = roughBytesOf(child.task) + Buffer.byteLength(child.name + child.after.join())
      const isFull = children.length === apiLimits.batchCountMax || bytes + size > partBytesMax
      if (isFull && children.length > 0) yield { children: children.splice(0), isLast: false }
      bytes = children.length === 0 ? size : bytes + size
      children.push(child)
      // Its children may come from the cursor that the next sibling moves on.
      if (child.group) yield { children: children.splice(0), inner: input, isLast: false }
    }
  } catch (error) {
    // A cursor does not give its rows twice, so those that were read are stored. An invalid child
    // is another matter: the caller has to correct the list before any of this part runs.
    const isInvalid = error instanceof SchedulerError && error.code === 'INVALID_ARGUMENT'
    if (isResumable && !isInvalid && children.length > 0) yield { children, isLast: false }
    throw error
  }
  yield { children, isLast: true }
}

function childToWire(input: ChildInput, field: string, trace: TraceContext | undefined) {
  checkChild(input, field)
  const { name, task, after = [], runIfFailed = false, children, policy } = input
  if (!name || !task) throw invalidArgument(field, 'needs a name and a task')
  if (policy && !children) throw invalidArgument(`${field}.policy`, 'needs children')
  const group = children === undefined ? null : policyToWire(policy)
  return { name, task: withTrace(taskToWire(task), trace), after: [...after], runIfFailed, group }
}

function policyToWire(policy: GroupPolicy = {}): MessageInputs['GroupPolicy'] {
  checkPolicy(policy, 'policy')
  const { toleratedFailures = 0, timeoutMs } = policy
  return { toleratedFailures, timeout: wireDuration(timeoutMs, 'policy.timeoutMs') }
}

/** The server names a child by its place in one call, which the caller does not know. */
async function naming<T>({ children }: Part, call: Promise<T>): Promise<T> {
  try {
    return await call
  } catch (error) {
    if (!(error instanceof SchedulerError) || error.violations.length === 0) throw error
    const byName = (said: string): string =>
      said.replace(/(?<=children\[)\d+/g, (at) => JSON.stringify(children[Number(at)]?.name))
    const violations = error.violations.map((one) => ({ ...one, field: byName(one.field) }))
    const { code, message, tryAgain, metadata } = error
    const details = { tryAgain, metadata, violations, answered: error.answered }
    const [, at] = /^children\[(\d+)\]\.after/.exec(message) ?? []
    const isMissing = metadata['rule'] === 'NO_PREDECESSOR'
    const names = isMissing ? ` (after: ${JSON.stringify(children[Number(at)]?.after)})` : ''
    throw new SchedulerError(code, byName(message) + names, details)
  }
}

const checkPolicy = shape<GroupPolicy>({ toleratedFailures: whole, timeoutMs: elsewhere })
const groupFields = { task: checkTaskInput, children: elsewhere, policy: elsewhere }
const checkGroup = shape<GroupInput>({ ...groupFields, leaveOpen: flag })

const checkChild = shape<ChildInput>({
  name: text,
  ...groupFields,
  after: listOf(text),
  runIfFailed: flag,
})
