// `client.groups` creates groups, in which a parent task waits for its children. The children can
// come from an iterable of any length, and are sent in parts of one call each. A group is open
// until it is sealed, which declares that no more children will be added.
//   CLIENT-23. A group is sealed together with or after its last child, and after all groups nested
//       in it. A caller that fails midway therefore leaves the group open, and a caller that finds
//       it sealed knows that it is complete.

import { getSharedValue } from '../base/class-brands.ts'
import { apiLimits, type MessageInputs } from '../../proto/index.ts'
import type { TraceContext } from '../base/tracing.ts'
import type { Calls } from '../calls/calls.ts'
import type { NamespaceOptions, SubmittedTask } from '../calls/client-types.ts'
import { answered, invalidArgument, SchedulerError } from '../base/errors.ts'
import { checkTaskInput } from '../generated/checks.ts'
import { awaitedTaskOf } from '../generated/from-wire.ts'
import { taskToWire } from '../generated/to-wire.ts'
import type { AwaitedTask, TaskInput, TaskState } from '../generated/types.ts'
import { elsewhere, flag, listOf, shape, text, whole } from '../base/shape.ts'
import { estimateTaskBytes, wireTaskOf } from './task-codec.ts'
import { newRequestId } from '../base/task-id.ts'
import { tracedCreate, withTrace } from './task-tracing.ts'
import { wireDuration, wireEnums } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions } from '../base/option-names.ts'
import { namespaceFields } from '../calls/call-fields.ts'

export type AnyIterable<T> = Iterable<T> | AsyncIterable<T>

export interface GroupPolicy {
  /**
   * The number of children that may fail, expire or be cancelled without failing the parent. Use -1
   * to tolerate any number. Defaults to 0.
   */
  readonly toleratedFailures?: number | undefined
  /**
   * How long the parent waits for its children before it fails with WAIT_TIMEOUT. Defaults to 30
   * days.
   */
  readonly timeoutMs?: number | undefined
}

export interface ChildInput {
  /**
   * The child's name, which must be unique among its siblings. Adding the same child again has no
   * effect.
   */
  readonly name: string
  readonly task: TaskInput
  /** The names of earlier siblings that must finish before this child runs. */
  readonly after?: readonly string[] | undefined
  /** Runs this child even if some of the siblings in `after` did not succeed. Defaults to false. */
  readonly runIfFailed?: boolean | undefined
  /**
   * Children of this child. They make it a nested group, whose `task` runs after they have
   * finished.
   */
  readonly children?: AnyIterable<ChildInput> | undefined
  /** The policy of the nested group. It requires `children`. */
  readonly policy?: GroupPolicy | undefined
}

export interface GroupInput {
  /**
   * The parent task, which runs after the children. Give it a `taskId` and `ifExists: 'KEEP'`, so
   * that repeating an interrupted call completes the same group.
   */
  readonly task: TaskInput
  readonly children: AnyIterable<ChildInput>
  readonly policy?: GroupPolicy | undefined
  /**
   * Leaves the group open, so that you can `add` more children and then `seal` it. Defaults to
   * false.
   */
  readonly leaveOpen?: boolean | undefined
}

/** Identifies a running attempt whose lease the caller holds. */
export interface HeldAttempt {
  readonly taskId: string
  readonly fencingToken: number
}

/** The group to which children are being added. */
interface Parent {
  readonly request: MessageInputs['AddChildrenRequest']
  readonly seals: boolean
  /** Whether a retry by the caller would add to this same group. Defaults to true. */
  readonly isResumable?: boolean
  /**
   * Normally a nested group that is already sealed is skipped, as the work of an earlier try. If
   * this is set, its children are sent anyway, so that the server can reject any that differ.
   */
  readonly checksSealed?: boolean
  readonly options: NamespaceOptions
  readonly trace: TraceContext | undefined
}

/** The children of one call. */
interface Part {
  readonly children: MessageInputs['Child'][]
  /** The part's last child, if that child is a nested group. */
  readonly inner?: ChildInput
  readonly isLast: boolean
}

/** The prefix of generated child names, which identify a child only by its position. */
export const positionMark = '#'
/** This leaves room for the rest of the request within nginx's default limit of 1 MiB. */
const partBytesMax = 1_000_000
/**
 * The number of names that are remembered to detect duplicates. Beyond it, only the names of nested
 * groups are added, so that a long stream of children needs little memory.
 */
const rememberedNamesMax = 10_000

/**
 * Creates and extends groups. A method may make several calls, and `deadlineMs` applies to each
 * separately.
 */
export class GroupClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /**
   * Creates a task that runs after its children have finished. Resolves once all children are
   * stored.
   */
  async create(group: GroupInput, options: NamespaceOptions = {}): Promise<SubmittedTask> {
    checkOptions(options, namespaceFields)
    checkGroup(group, '')
    return await tracedCreate(group.task, async (trace) => {
      const { requestId = newRequestId() } = options
      const namespace = group.task.namespace || this.calls.scope(options).namespace
      const task = { ...withTrace(wireTaskOf(group.task, requestId), trace), namespace }
      const [policy, seals] = [policyToWire(group.policy), !group.leaveOpen]
      // Without KEEP, a retry creates a second group, so the children stored by this call would run
      // twice.
      const isResumable = group.task.ifExists === 'KEEP'
      const parts = splitIntoParts(group.children, trace, isResumable)
      try {
        const first = (await parts.next()).value as Part
        const leaveOpen = !(seals && first.isLast)
        const request = { task, policy, children: first.children, leaveOpen, requestId }
        const made = await withChildNamesInErrors(
          first,
          this.calls.call('CreateGroup', request, options),
        )
        const { existing } = made
        const { taskId, awaited } = answered(made.task, 'CreateGroup')
        if (existing && awaited?.sealed) return { taskId, existing }
        const parent = { request: { namespace, taskId }, seals, options, trace, isResumable }
        if (existing) await this.send(parent, first)
        else await this.sendNestedGroup(parent, first, made.childIds, false)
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
    checkOptions(options, namespaceFields)
    await this.extend({ taskId }, children, options)
  }

  /** Seals an open group, which declares that no more children will be added. */
  async seal(taskId: string, options: NamespaceOptions = {}): Promise<void> {
    checkOptions(options, namespaceFields)
    const request = { ...this.calls.scope(options), taskId, seal: true }
    await this.calls.call('AddChildren', request, options)
  }

  /** Starts children of a running task. The task then stays unfinished until they have finished. */
  async start(
    { taskId, fencingToken }: HeldAttempt,
    children: AnyIterable<ChildInput>,
    options: NamespaceOptions & { readonly policy?: GroupPolicy } = {},
  ): Promise<void> {
    checkOptions(options, { policy: elsewhere, ...namespaceFields })
    if (!(fencingToken > 0))
      throw invalidArgument(
        'fencingToken',
        'is required: pass the fencing token of the running attempt',
      )
    const policy = options.policy ? policyToWire(options.policy) : null
    await this.extend({ taskId, leaseToken: String(fencingToken), policy }, children, options)
  }

  /**
   * Iterates over the children or predecessors that a running task waited for, with their results.
   */
  awaited(
    attempt: HeldAttempt | { readonly reportToken: string },
    options: NamespaceOptions & { readonly states?: readonly TaskState[] } = {},
  ): AsyncGenerator<AwaitedTask, void, undefined> {
    checkOptions(options, { states: elsewhere, ...namespaceFields })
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
      // A retried handler (which has a lease token) may see different data, so its sealed nested
      // groups are skipped. A call of `add` may not be a retry at all, so have the server compare
      // them.
      const checksSealed = to.leaseToken === undefined
      await this.sendAll({ request, seals: false, checksSealed, options, trace }, children)
      return to
    })
  }

  private async sendAll(parent: Parent, children: AnyIterable<ChildInput>): Promise<void> {
    const { trace, isResumable = true } = parent
    for await (const part of splitIntoParts(children, trace, isResumable))
      await this.send(parent, part)
  }

  private async send(parent: Parent, part: Part): Promise<void> {
    const { children } = part
    const seal = parent.seals && part.isLast
    if (children.length === 0 && !seal) return
    const request = { ...parent.request, children, seal }
    const added = await withChildNamesInErrors(
      part,
      this.calls.call('AddChildren', request, parent.options),
    )
    await this.sendNestedGroup(parent, part, added.childIds, added.addedCount < children.length)
  }

  private async sendNestedGroup(
    outer: Parent,
    { inner }: Part,
    childIds: readonly string[],
    mayExist: boolean,
  ): Promise<void> {
    if (inner?.children === undefined) return
    const request = { namespace: outer.request.namespace ?? '', taskId: childIds.at(-1) ?? '' }
    // A positional name may have belonged to a different group in an earlier try. Only the children
    // can reveal that, so send them.
    const checksSealed = outer.checksSealed || inner.name.startsWith(positionMark)
    if (mayExist && !checksSealed) {
      const { task } = await this.calls.call('AddChildren', request, outer.options)
      if (task?.awaited?.sealed) return
    }
    await this.sendAll({ ...outer, request, seals: true, checksSealed }, inner.children)
  }
}

const consumedIterators = getSharedValue('consumedIterators', () => new WeakSet<object>())

/**
 * Checks that `items` is an iterable that has not been consumed. A generator that has ended or
 * thrown looks empty, which would seal its group too early.
 */
export function requireUnconsumed<T>(items: AnyIterable<T>, field: string): AnyIterable<T> {
  const given = Object(items) as object
  if (given !== items || !(Symbol.iterator in given || Symbol.asyncIterator in given)) {
    throw invalidArgument(field, 'must be a list, or any other iterable')
  }
  if (consumedIterators.has(items))
    throw invalidArgument(field, 'were read before: make a new iterator')
  if ('next' in items) consumedIterators.add(items)
  return items
}

/**
 * Rejects a duplicate child name. The server cannot do this across calls, because it would treat
 * the second child as a retry of the first.
 */
export function claimName(names: Set<string>, { name, children }: ChildInput): void {
  if (names.has(name)) {
    const field = `children[${JSON.stringify(name)}].name`
    throw invalidArgument(field, 'is that of an earlier child; choose another')
  }
  if (children !== undefined || names.size < rememberedNamesMax) names.add(name)
}

/**
 * Splits the children into parts that fit one call each. The final part has `isLast` set, and may
 * be empty.
 */
async function* splitIntoParts(
  inputs: AnyIterable<ChildInput>,
  trace: TraceContext | undefined,
  isResumable: boolean,
): AsyncGenerator<Part, void, undefined> {
  const children: Part['children'] = []
  const names = new Set<string>()
  let bytes = 0
  let position = 0
  try {
    for await (const input of requireUnconsumed(inputs, 'children')) {
      const child = childToWire(input, `children[${position}]`, trace)
      claimName(names, input)
      position += 1
      const size =
        estimateTaskBytes(child.task) + Buffer.byteLength(child.name + child.after.join())
      const isFull = children.length === apiLimits.batchCountMax || bytes + size > partBytesMax
      if (isFull && children.length > 0) yield { children: children.splice(0), isLast: false }
      bytes = children.length === 0 ? size : bytes + size
      children.push(child)
      // End the part at a nested group, so that its children are read before the next sibling. Both
      // may come from the same database cursor.
      if (child.group) yield { children: children.splice(0), inner: input, isLast: false }
    }
  } catch (error) {
    // Store the children that were read before the error, because a cursor cannot return them
    // again. The exception is an invalid child: the caller must correct the list before any of this
    // part runs.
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

/**
 * Awaits a call, and replaces child indexes in its error with child names. The server's indexes
 * refer to one part, and would mean nothing to the caller.
 */
async function withChildNamesInErrors<T>({ children }: Part, call: Promise<T>): Promise<T> {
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
