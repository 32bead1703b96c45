// Work stealing, the leader's side: grants due tasks to idle nodes (node/executor/work-stealer.ts),
// and answers them only after the grant is applied (LEADER-2).
//   LEADER-8. Tasks go to other nodes only while this node's own slots are full, or tasks wait for
//       its TLS handshakes: the local executor is the shortest path.
//   STEAL-6. A lease that its holder offers is released and granted again in one entry. Its task
//       therefore keeps its place, its attempt and its permits, and pays no rate limit twice.

import { commandToFields } from '#engine/shard/codec/command-codec'
import {
  ageBeginsMs,
  type Command,
  contentBytes,
  dueAtMs,
  type Machine,
  isTooLateToStart,
  type TaskRecord,
} from '#machine'
import { CallQueue, type PendingCall } from '../pass/call-queue.ts'
import { buildNotSentReport } from './executor-session.ts'
import type { StealAnswer, StealRequest } from './steal-calls.ts'
import { WaitReports } from './wait-reports.ts'
import {
  itemBytes,
  mergePlans,
  type LeaderContext,
  settleGrant,
  type WorkPlan,
} from '../pass/work-plan.ts'

export const stealLimits = {
  /** The maximum number of tasks that one log entry grants to other nodes. */
  grantsPerEntryMax: 256,
  /** The approximate size limit for the tasks in one response. The last few may exceed it. */
  answerBytesMax: 4 << 20,
  /** The number of tasks taken between two checks of the response's size. */
  tasksPerSizeCheck: 4,
} as const

interface WorkStealingOptions extends Omit<LeaderContext, 'wakeAt'> {
  /** Whether this node's executor has no free slot. */
  readonly isFull: () => boolean
}

/** Takes up to `count` ready tasks, the most urgent first. */
type Take = (count: number) => readonly TaskRecord[]
/** Is told of a task whose lease is about to move, and returns whether it may start again now. */
type Move = (task: TaskRecord) => boolean
type StealCall = PendingCall<StealRequest, StealAnswer>

export class WorkStealingSource {
  private readonly options: WorkStealingOptions
  private readonly calls: CallQueue<StealCall>
  /**
   * The longest TTL of a session opened here in this term. The scheduler needs it to protect
   * sessions from clock jumps (LEADER-5).
   */
  longestTtlMs = 0
  /** The queue for results of stolen attempts that must share the scheduler's entry. */
  readonly reports: WaitReports

  constructor(options: WorkStealingOptions) {
    this.options = options
    this.calls = new CallQueue(options)
    this.reports = new WaitReports(options)
  }

  lead(): void {
    this.longestTtlMs = 0
  }

  follow(): void {
    this.calls.follow()
    this.reports.follow()
  }

  /** True if more tasks are due than this node can run. */
  get hasBacklog(): boolean {
    return this.options.handle.isLeader && this.countSurplus() > 0
  }

  private countSurplus(): number {
    const { runnableCount, readyCount } = this.options.due()
    return this.options.isFull() ? runnableCount : runnableCount - readyCount
  }

  enqueueRequest(request: StealRequest, timeoutMs: number): Promise<StealAnswer> {
    // A node has one request in flight per shard, so it has given up on any earlier one.
    this.calls.drop((call) => call.request.nodeId === request.nodeId, 'a newer request replaced it')
    return new Promise((resolve, reject) => this.calls.add({ request, resolve, reject }, timeoutMs))
  }

  /** Takes the tasks that the waiting calls ask for, as far as this node cannot run them. */
  takeWanted(take: Take): TaskRecord[] {
    const tasks: TaskRecord[] = []
    if (this.calls.size === 0) return tasks
    const count = Math.min(this.countSurplus(), this.wantedCount, stealLimits.grantsPerEntryMax)
    let bytes = 0
    while (tasks.length < count && bytes < stealLimits.answerBytesMax) {
      const some = take(Math.min(count - tasks.length, stealLimits.tasksPerSizeCheck))
      if (some.length === 0) break
      for (const task of some) bytes += contentBytes(task) + itemBytes
      tasks.push(...some)
    }
    return tasks
  }

  get hasCalls(): boolean {
    return this.calls.size > 0
  }

  /** The number of tasks for which the requesting nodes have free slots. */
  get wantedCount(): number {
    return this.hasCalls ? countWanted(this.calls.list()) : 0
  }

  /** Answers all calls, and divides the tasks in proportion to the nodes' free slots. */
  plan(
    asOfMs: number,
    tasks: readonly TaskRecord[],
    move: Move = () => true,
  ): WorkPlan | undefined {
    if (this.calls.size === 0) return undefined
    const calls = this.calls.takeAll()
    const wanted = countWanted(calls)
    const left = [...tasks]
    const moving = new Set<string>()
    const grants = calls.map((call) => {
      const part = wanted === 0 ? 0 : Math.ceil((tasks.length * call.request.count) / wanted)
      const offered = this.findOffered(call.request, moving, asOfMs)
      const granted = { taken: left.splice(0, part), offered, moved: offered.filter(move) }
      return this.planGrant(call, granted, asOfMs)
    })
    return mergePlans(grants)
  }

  /** Returns the offered tasks that can move. Two nodes may ask for the same one. */
  private findOffered({ offered = [] }: StealRequest, moving: Set<string>, asOfMs: number) {
    return offered.flatMap(({ key, sessionId, token }) => {
      const task = this.options.machine().readTask(key)
      const isHeld = task?.lease?.sessionId === sessionId && task.lease.token === token
      if (!isHeld || moving.has(key) || wouldEndIfReleased(task, asOfMs)) return []
      moving.add(key)
      return task
    })
  }

  private buildRelease({ number: task, lease }: TaskRecord): Command {
    const { sessionId = 0, token = 0 } = lease ?? {}
    const report = buildNotSentReport(this.options.clock, 'it was left to another node')
    return { type: 'CompleteAttempts', sessionId, results: [{ task, token, jitter: 0, ...report }] }
  }

  private planGrant(
    call: StealCall,
    { taken, offered, moved }: Record<'taken' | 'offered' | 'moved', readonly TaskRecord[]>,
    asOfMs: number,
  ): WorkPlan {
    const { sessionId, nodeId, ttlMs, isInDoubt } = call.request
    // No scheduler entry is in flight now, so every earlier grant has been applied.
    const held = isInDoubt ? this.options.machine().leasesOf(sessionId) : []
    const standing = held.map(({ number, token }) => ({ task: number, token }))
    const { level } = this.options.machine()
    const late = taken.filter((task) => isTooLateToStart(task, asOfMs, level)).map(({ key }) => key)
    const granted = [...taken.filter((task) => !isTooLateToStart(task, asOfMs, level)), ...moved]
    const commands: Command[] = late.length === 0 ? [] : [{ type: 'ExpireTasks', keys: late }]
    commands.push(...offered.map((task) => this.buildRelease(task)))
    const released = offered.map(({ key }) => key)
    if (granted.length > 0) {
      this.longestTtlMs = Math.max(this.longestTtlMs, ttlMs)
      const keys = granted.map(({ key }) => key)
      commands.push({ type: 'OpenSession', sessionId, nodeId, ttlMs })
      commands.push({ type: 'GrantLeases', sessionId, start: true, keys })
    }
    return {
      commands: commands.map(commandToFields),
      bytes: (taken.length + 2 * offered.length) * itemBytes,
      settle: (error, outcomes) => {
        const machine = this.options.machine()
        const due = this.options.due()
        if (error !== undefined) {
          for (const { key } of taken) due.putBackReady(key)
          return call.reject(error)
        }
        const tasks = settleGrant(due, granted, outcomes.at(-1), readTask)
        const { clockMs, stampedFrom, restoredAtMs } = machine
        const facts = { clockMs, stampedFrom, restoredAtMs }
        call.resolve({ tasks, ...facts, hasMore: this.hasBacklog, standing, released })
      },
    }
  }
}

function countWanted(calls: readonly StealCall[]): number {
  return calls.reduce((sum, { request }) => sum + request.count, 0)
}

/** Returns whether the task's start deadline or maximum age forbids another grant. */
export function wouldEndIfReleased(task: TaskRecord, asOfMs: number): boolean {
  const { startDeadlineMs, retry } = task.definition
  const hasDeadline = startDeadlineMs > 0 && task.attemptCount === 1 && !task.extra?.snoozeCount
  if (hasDeadline && asOfMs > dueAtMs(task.definition) + startDeadlineMs) return true
  return retry.maxAgeMs > 0 && asOfMs > ageBeginsMs(task) + retry.maxAgeMs
}

const readTask = (machine: Machine, key: string): TaskRecord | undefined => machine.readTask(key)
