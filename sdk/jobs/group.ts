// Groups of jobs as values: `job.with(input)` is a member, `all(members)` a set of them, and
// `.next(member)` the group that runs that one last. Nothing is sent before `enqueue` or `start`.

import type { SchedulerClient } from '../client.ts'
import { invalidArgument } from '../errors.ts'
import type { TaskInput } from '../generated/types.ts'
import { type AnyIterable, type ChildInput, type GroupPolicy } from '../group-client.ts'
import { positionMark, unread } from '../group-client.ts'
import { elsewhere, oneOf, shape, text } from '../shape.ts'
import type { JobHandle } from './job-handle.ts'
import { type Duration, optionalMs } from './durations.ts'

export interface AllOptions {
  /** How many members may fail, expire or be cancelled. Default 0. */
  readonly tolerate?: number | 'all' | undefined
  /** The wait for them fails after this. Default 30 days. */
  readonly timeout?: Duration | undefined
}

/** A member's place among its siblings. */
export interface MemberPlace {
  /** What it works on, such as a customer's id. Default: its position. */
  readonly name?: string | undefined
  /** It runs when the earlier members of these names are over. */
  readonly after?: readonly string[] | undefined
  /** It runs even if some of `after` did not succeed. */
  readonly runIfFailed?: boolean | undefined
}

export interface GroupEnqueueOptions {
  /** Default: a new one. */
  readonly id?: string | undefined
  /** Finishes a group of this id that a crash has left open, and leaves a sealed one alone. */
  readonly ifExists?: 'keep' | undefined
}

interface Planned<Result> {
  readonly task: Promise<TaskInput>
  readonly place: MemberPlace
  readonly client: () => SchedulerClient
  readonly handle: (id: string) => JobHandle<Result>
}

/** A job with its input. */
export class Member<Result = unknown> {
  private readonly planned: Planned<Result>

  constructor(planned: Planned<Result>) {
    this.planned = planned
    // Whoever sends it is told.
    planned.task.catch(() => {})
  }
}

/** A plain child can have any target. */
export type GroupMember = Member | Group | ChildInput

/** Takes any iterable, and reads it as it sends: a generator needs no more memory for a million. */
export function all(members: AnyIterable<GroupMember>, options: AllOptions = {}): Members {
  checkAll(options, '')
  const { tolerate = 0, timeout } = options
  if (tolerate !== 'all' && !(Number.isInteger(tolerate) && tolerate >= 0 && tolerate < 2 ** 31)) {
    throw invalidArgument('tolerate', "must be a number of members, or 'all'")
  }
  const toleratedFailures = tolerate === 'all' ? -1 : tolerate
  return new Members(members, { toleratedFailures, timeoutMs: optionalMs(timeout, 'timeout') })
}

/** Jobs that run side by side. */
export class Members {
  private readonly members: AnyIterable<GroupMember>
  private readonly policy: GroupPolicy

  constructor(members: AnyIterable<GroupMember>, policy: GroupPolicy) {
    this.members = members
    this.policy = policy
  }

  /** The job that runs when all are over, and reads their results from `context.awaited`. */
  next<Result>(last: Member<Result>): Group<Result> {
    if (!(last instanceof Member)) throw invalidArgument('next', 'takes one job.with(input)')
    return new Group(this, last['planned'])
  }
}

/** Members, and the job after them. It can be a member in turn, under that job's `name`. */
export class Group<Result = unknown> {
  private readonly before: Members
  private readonly planned: Planned<Result>

  constructor(before: Members, planned: Planned<Result>) {
    this.before = before
    this.planned = planned
  }

  /** Resolves with the handle of the last job, once all members are stored. */
  async enqueue(options: GroupEnqueueOptions = {}): Promise<JobHandle<Result>> {
    checkEnqueue(options, '')
    const { place, client, handle } = this.planned
    const [stray] = Object.entries(place).find(([, value]) => value !== undefined) ?? []
    if (stray) throw invalidArgument(stray, 'is for a member of a group; this one takes an id')
    const named = { ...(await this.planned.task), taskId: options.id ?? '' }
    const task: TaskInput = options.ifExists ? { ...named, ifExists: 'KEEP' } : named
    const { taskId } = await client().groups.create({ task, ...contentOf(this.before) })
    return handle(taskId)
  }
}

/** `prefix` tells apart the positions of several sets under one parent. */
export function contentOf(
  members: Members,
  prefix = '',
): { readonly children: AsyncIterable<ChildInput>; readonly policy: GroupPolicy } {
  return { children: childrenOf(members['members'], prefix), policy: members['policy'] }
}

async function* childrenOf(members: AnyIterable<GroupMember>, prefix: string) {
  let position = 0
  for await (const member of unread(members, 'members')) {
    yield await childOf(member, `${positionMark}${prefix}${position}`)
    position += 1
  }
}

async function childOf(member: GroupMember, position: string): Promise<ChildInput> {
  if (member instanceof Member || member instanceof Group) {
    const { task, place } = (member as Member)['planned']
    const child = { ...place, name: place.name ?? position, task: await task }
    return member instanceof Group ? { ...child, ...contentOf(member['before']) } : child
  }
  if (member?.task !== undefined) return member
  const mend = 'give job.with(input), all(…).next(job.with(input)) or { name, task }'
  throw invalidArgument(`members[${position}]`, `is no member: ${mend}`)
}

const checkAll = shape<AllOptions>({ tolerate: elsewhere, timeout: elsewhere })
const checkEnqueue = shape<GroupEnqueueOptions>({ id: text, ifExists: oneOf('keep') })
