// The values from which users compose groups of jobs. `job.with(input)` makes a member,
// `all(members)` makes a set that runs in parallel, and `.next(member)` adds the job that runs
// after the set. Nothing is sent to the cluster until `enqueue` or `context.start` is called.

import { shareAcrossCopies } from '../base/class-brands.ts'
import { invalidArgument } from '../base/errors.ts'
import type { TaskInput } from '../generated/types.ts'
import { type AnyIterable, type ChildInput, type GroupPolicy } from '../tasks/group-client.ts'
import { positionMark, requireUnconsumed } from '../tasks/group-client.ts'
import { elsewhere, oneOf, shape, text, whole } from '../base/shape.ts'
import { applyChainOptions, applyToChildren, type ChainOptions } from './chain-options.ts'
import type { JobHandle } from './job-handle.ts'
import { type Duration, optionalMs } from './durations.ts'
import type { OwnQueues } from './own-queues.ts'
import type { StandardSchema } from './standard-schema.ts'

export interface AllOptions {
  /**
   * The number of members that may fail, expire or be cancelled without failing the group. Defaults
   * to 0.
   */
  readonly tolerate?: number | 'all' | undefined
  /** How long to wait for the members before the group fails. Defaults to 30 days. */
  readonly timeout?: Duration | undefined
}

/** A member's place among its siblings. */
export interface MemberPlace {
  /**
   * The member's unique name within its group. Name it after what it works on, such as a customer's
   * id. Defaults to the member's position.
   */
  readonly name?: string | undefined
  /** The names of earlier members that must finish before this member runs. */
  readonly after?: readonly string[] | undefined
  /** Runs this member even if some of the members in `after` did not succeed. Defaults to false. */
  readonly runIfFailed?: boolean | undefined
}

export interface GroupEnqueueOptions extends ChainOptions {
  /** The task id of the group's final job. By default a new id is generated. */
  readonly id?: string | undefined
  /**
   * Set this to `'keep'` to make the call safe to repeat with the same `id`. If a crash left the
   * group incomplete, the remaining members are added. A complete group is left unchanged.
   */
  readonly ifExists?: 'keep' | undefined
}

export interface Planned<Result> {
  readonly task: Promise<TaskInput>
  readonly place: MemberPlace
  readonly output: StandardSchema | undefined
  readonly queues: () => OwnQueues
  readonly handle: (id: string) => JobHandle<Result>
}

/** A job with its input. */
export class Member<Result = unknown> {
  static {
    shareAcrossCopies(Member, 'Member')
  }

  private readonly planned: Planned<Result>

  constructor(planned: Planned<Result>) {
    this.planned = planned
    // Avoid an unhandled rejection. The error is thrown later, when the member is sent.
    planned.task.catch(() => {})
  }

  /** Lets the SDK read the plan. Users get only the type of this class, without its statics. */
  static planOf<Result>(member: Member<Result>): Planned<Result> {
    return member.planned
  }
}

/** A member is a job, a nested group, or a plain child task, which can have any kind of target. */
export type GroupMember = Member | Group | ChildInput

/**
 * Makes a set of members that run in parallel. The iterable is read while the members are being
 * sent, so a generator can supply millions without holding them in memory.
 */
export function all(members: AnyIterable<GroupMember>, options: AllOptions = {}): Members {
  checkAll(options, '')
  const { tolerate = 0, timeout } = options
  if (tolerate !== 'all' && !(Number.isInteger(tolerate) && tolerate >= 0 && tolerate < 2 ** 31)) {
    throw invalidArgument('tolerate', "must be a number of members, or 'all'")
  }
  const toleratedFailures = tolerate === 'all' ? -1 : tolerate
  return new Members(members, { toleratedFailures, timeoutMs: optionalMs(timeout, 'timeout') })
}

interface MembersContent {
  readonly members: AnyIterable<GroupMember>
  readonly policy: GroupPolicy
}

/** A set of jobs that run in parallel. */
export class Members {
  static {
    shareAcrossCopies(Members, 'Members')
  }

  private readonly members: AnyIterable<GroupMember>
  private readonly policy: GroupPolicy

  constructor(members: AnyIterable<GroupMember>, policy: GroupPolicy) {
    this.members = members
    this.policy = policy
  }

  static contentOf(set: Members): MembersContent {
    return { members: set.members, policy: set.policy }
  }

  /**
   * Adds the job that runs after all members have finished. It can read their results from
   * `context.awaited`.
   */
  next<Result>(last: Member<Result>): Group<Result> {
    if (!(last instanceof Member)) throw invalidArgument('next', 'takes one job.with(input)')
    return new Group(this, Member.planOf(last))
  }
}

/**
 * A set of members and the final job that runs after them. A group can itself be a member of
 * another group, where it has the final job's `name`.
 */
export class Group<Result = unknown> {
  static {
    shareAcrossCopies(Group, 'Group')
  }

  private readonly before: Members
  private readonly planned: Planned<Result>
  private readonly isChain: boolean

  constructor(before: Members, planned: Planned<Result>, isChain = false) {
    this.isChain = isChain
    this.before = before
    this.planned = planned
  }

  static partsOf({ before, planned }: Group): { before: Members; planned: Planned<unknown> } {
    return { before, planned }
  }

  /** Resolves with the handle of the last job, once all members are stored. */
  async enqueue(options: GroupEnqueueOptions = {}): Promise<JobHandle<Result>> {
    checkEnqueue(options, '')
    const { place, queues, handle } = this.planned
    const [stray] = Object.entries(place).find(([, value]) => value !== undefined) ?? []
    if (stray)
      throw invalidArgument(stray, 'applies only to members; a top-level group takes an id instead')
    const ofChain = (['at', 'in', 'priority'] as const).find((key) => options[key] !== undefined)
    if (ofChain && !this.isChain) {
      throw invalidArgument(ofChain, 'applies only to chains: give it to the members of a group')
    }
    const last = applyChainOptions(await this.planned.task, options)
    const named = { ...last, taskId: options.id ?? '' }
    const task: TaskInput = options.ifExists ? { ...named, ifExists: 'KEEP' } : named
    const { children: members, policy } = toGroupContent(this.before)
    const children = ofChain ? applyToChildren(members, options) : members
    const { taskId } = await queues().createGroupClient().create({ task, children, policy })
    return handle(taskId)
  }
}

/**
 * Converts members to the children and policy of a group. `prefix` keeps positional names unique
 * when several sets have the same parent.
 */
export function toGroupContent(
  set: Members,
  prefix = '',
): { readonly children: AsyncIterable<ChildInput>; readonly policy: GroupPolicy } {
  const { members, policy } = Members.contentOf(set)
  return { children: toChildInputs(members, prefix), policy }
}

async function* toChildInputs(members: AnyIterable<GroupMember>, prefix: string) {
  let position = 0
  for await (const member of requireUnconsumed(members, 'members')) {
    yield await toChildInput(member, `${positionMark}${prefix}${position}`)
    position += 1
  }
}

async function toChildInput(member: GroupMember, position: string): Promise<ChildInput> {
  const toChild = async ({ task, place }: Planned<unknown>): Promise<ChildInput> => ({
    ...place,
    name: place.name ?? position,
    task: await task,
  })
  if (member instanceof Member) return await toChild(Member.planOf(member))
  if (member instanceof Group) {
    const { before, planned } = Group.partsOf(member)
    return { ...(await toChild(planned)), ...toGroupContent(before) }
  }
  if (member?.task !== undefined) return member
  const advice = 'give job.with(input), all(…).next(job.with(input)) or { name, task }'
  throw invalidArgument(`members[${position}]`, `is not a group member: ${advice}`)
}

const checkAll = shape<AllOptions>({ tolerate: elsewhere, timeout: elsewhere })
const checkEnqueue = shape<GroupEnqueueOptions>({
  id: text,
  ifExists: oneOf('keep'),
  at: elsewhere,
  in: elsewhere,
  priority: whole,
})
