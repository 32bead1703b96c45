// The desk at which other nodes get what this node has no room for: due tasks of a shard that it
// leads, for executors elsewhere.
// Owns: what other nodes have asked and is not answered yet.  Does not: propose or choose tasks
// (leader-scheduler.ts does), know who is free (they ask: node/work-stealer.ts), hold what can not
// be lost.
//   LEADER-8. Only what is left when this node's own slots are full goes elsewhere: the way to its
//       own executor is the shortest.
// What it tells is granted, committed and applied (LEADER-2).

import type { Clock, Timer } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { type Command, type Machine, missedStart, type Outcome, type TaskRecord } from '#machine'
import type { GroupHandle } from '#raft/host'
import { notLeading } from './not-leading.ts'
import type { StealAnswer, StealRequest } from './steal-calls.ts'
import { WaitReports } from './wait-reports.ts'
import { isWorkerSession } from './work-calls.ts'
import { itemBytes, joined, type WorkPlan } from './work-plan.ts'

export const stealLimits = {
  /** Tasks that one entry grants to other nodes. */
  grantsPerEntryMax: 256,
  /** Rough bytes of the tasks in one answer; the last few may go beyond. */
  answerBytesMax: 4 << 20,
  /** Tasks that are taken without a look at their size. */
  tasksPerLook: 4,
} as const

export interface WorkStealingOptions {
  readonly handle: GroupHandle
  readonly machine: () => Machine
  readonly clock: Clock
  /** This node's executor has no free slot. */
  readonly isFull: () => boolean
  /** Has the duties run soon. */
  readonly pump: () => void
}

/** Takes up to so many of the ready tasks, the most urgent first. */
type Take = (count: number) => readonly TaskRecord[]

interface Waiting {
  readonly order: StealRequest
  readonly resolve: (answer: StealAnswer) => void
  readonly reject: (error: SchedulerError) => void
  readonly timer: Timer
}

export class WorkStealingSource {
  private readonly o: WorkStealingOptions
  /** By node: a newer order takes the place of one that nobody waits for any more. */
  private readonly waiting = new Map<number, Waiting>()
  private longestMs = 0
  /** Of attempts that were given away. */
  readonly reports: WaitReports

  constructor(options: WorkStealingOptions) {
    this.o = options
    this.reports = new WaitReports(options)
  }

  lead(): void {
    this.longestMs = 0
  }

  /** Of before this term; the machine has to be up to date. */
  countLives(): void {
    for (const { id, ttlMs } of this.o.machine().sessions.values()) {
      if (!isWorkerSession(id)) this.longestMs = Math.max(this.longestMs, ttlMs)
    }
  }

  /** Another one leads: it is asked instead. */
  follow(): void {
    for (const node of [...this.waiting.keys()]) this.withdraw(node)?.reject(this.notLeading())
    this.reports.follow()
  }

  /** The longest life of a node's session in this term (LEADER-5). */
  get longestLifeMs(): number {
    return this.longestMs
  }

  /** More is due than this node can run. */
  get hasSurplus(): boolean {
    return this.o.handle.isLeader && this.o.machine().readyCount > 0 && this.o.isFull()
  }

  order(order: StealRequest, timeoutMs: number): Promise<StealAnswer> {
    return new Promise((resolve, reject) => {
      if (!this.o.handle.isLeader) {
        reject(this.notLeading())
        return
      }
      const { nodeId } = order
      const given = (why: string): void => {
        this.withdraw(nodeId)?.reject(new SchedulerError('PROPOSAL_DROPPED', why))
      }
      given('the same node asked again; nothing happened')
      const late = `shard ${this.o.handle.id} did not come to it in time; nothing happened`
      const timer = this.o.clock.after(timeoutMs, () => given(late))
      this.waiting.set(nodeId, { order, resolve, reject, timer })
      this.o.pump()
    })
  }

  private withdraw(node: number): Waiting | undefined {
    const waiting = this.waiting.get(node)
    waiting?.timer.cancel()
    this.waiting.delete(node)
    return waiting
  }

  private notLeading(): SchedulerError {
    return notLeading(this.o.handle)
  }

  /** Gives each node a part as its room is. `asOfMs`: where the clock stands when it is applied. */
  plan(asOfMs: number, take: Take): WorkPlan | undefined {
    return joined([this.reports.plan(), this.planOrders(asOfMs, take)])
  }

  private planOrders(asOfMs: number, take: Take): WorkPlan | undefined {
    if (this.waiting.size === 0) return undefined
    const all = [...this.waiting.keys()].flatMap((node) => this.withdraw(node) ?? [])
    const wanted = all.reduce((sum, { order }) => sum + order.count, 0)
    const ready = this.o.isFull() ? this.o.machine().readyCount : 0
    const given = Math.min(ready, wanted, stealLimits.grantsPerEntryMax)
    return joined(
      all.map((waiting) => {
        const part = wanted === 0 ? 0 : Math.ceil((given * waiting.order.count) / wanted)
        return this.planOrder(waiting, this.takeUpTo(part, take), asOfMs)
      }),
    )
  }

  private takeUpTo(count: number, take: Take): TaskRecord[] {
    const tasks: TaskRecord[] = []
    let bytes = 0
    while (tasks.length < count && bytes < stealLimits.answerBytesMax) {
      const some = take(Math.min(count - tasks.length, stealLimits.tasksPerLook))
      if (some.length === 0) break
      for (const task of some) bytes += task.definition.spec.length + itemBytes
      tasks.push(...some)
    }
    return tasks
  }

  private planOrder(
    { order, resolve, reject }: Waiting,
    taken: readonly TaskRecord[],
    asOfMs: number,
  ): WorkPlan {
    const { sessionId, nodeId, ttlMs, isInDoubt } = order
    // Nothing of the duties is on its way now: whatever was granted before is applied.
    const held = isInDoubt ? this.o.machine().leasesOf(sessionId) : []
    const standing = held.map(({ number, token }) => ({ task: number, token }))
    const late = taken.filter((task) => missedStart(task, asOfMs)).map(({ key }) => key)
    const granted = taken.filter((task) => !missedStart(task, asOfMs))
    const commands: Command[] = late.length === 0 ? [] : [{ type: 'ExpireTasks', keys: late }]
    if (granted.length > 0) {
      this.longestMs = Math.max(this.longestMs, ttlMs)
      const keys = granted.map(({ key }) => key)
      commands.push({ type: 'OpenSession', sessionId, nodeId, ttlMs })
      commands.push({ type: 'GrantLeases', sessionId, start: true, keys })
    }
    return {
      commands: commands.map(commandToFields),
      bytes: taken.length * itemBytes,
      settle: (error, outcomes) => {
        if (error !== undefined) {
          for (const { key } of taken) this.o.machine().putBackReady(key)
          reject(error)
          return
        }
        const tasks = granted.length === 0 ? [] : this.applied(granted, outcomes.at(-1))
        const { clockMs } = this.o.machine()
        resolve({ tasks, schedules: [], clockMs, hasMore: this.hasSurplus, standing })
      },
    }
  }

  /** Only what is granted and applied is told (LEADER-2). */
  private applied(granted: readonly TaskRecord[], outcome: Outcome | undefined): TaskRecord[] {
    const machine = this.o.machine()
    if (outcome?.ok !== true) {
      for (const { key } of granted) machine.putBackReady(key)
      return []
    }
    return (outcome.granted ?? []).flatMap((position) => {
      const task = machine.readTask(granted[position]?.key ?? '')
      // A cancellation may share the entry.
      return task?.lease === undefined ? [] : [task]
    })
  }
}
