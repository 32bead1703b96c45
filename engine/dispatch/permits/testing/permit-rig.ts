// One shard's real permits, lines and state machine, facing coordinators that the test scripts. The
// test also runs each pass and each order of a worker. The full audit follows every step.
//
// The task `a2` is in the queue `default/q`, and has the concurrency key `a`. Tasks fall due in the
// order of their creation.

import assert from 'node:assert/strict'
import type { RaftGroupId } from '#base/brand'
import { ResourceTable } from '#engine/catalog/resource-table'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import type { PermitReport } from '#engine/dispatch/coordinator/permit-calls'
import { type WaitingTask, WaitingTasks } from '#engine/dispatch/lines/waiting-tasks'
import { Overflow } from '#engine/dispatch/memory/overflow'
import { anyDefinition } from '#engine/machine/testing/plain-definition'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import {
  type Command,
  createMachine,
  emptyShardMeta,
  latestLevel,
  qualifyQueue,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'
import { apiCodec, type MessageInputs } from '#proto'
import { AskingTasks } from '#engine/dispatch/limits/asking-tasks'
import type { Silence } from '../coordinator-link.ts'
import type { Permits } from '../permits.ts'
import { nameWaitList, ShardLimits } from '#engine/dispatch/limits/shard-limits'
import { ScriptedCoordinator } from './scripted-coordinator.ts'
import { SteppedClock } from './stepped-clock.ts'

type Limit = MessageInputs['RateLimit']

interface Limits {
  readonly queue?: Limit
  /** The limit of each concurrency key. */
  readonly key?: Limit
  readonly host?: Limit
}

interface TaskOptions {
  readonly handler?: string
  readonly priority?: number
  readonly fireAtMs?: number
  readonly fairness?: { readonly key: string; readonly weight: number }
}

export const slots: Limit = { maxConcurrentDispatches: 10 }
export const rate: Limit = { maxDispatchesPerSecond: 100 }
export const [queueScope, hostScope] = ['default/q', 'default//https://api.example']
/** The shard's clock. All tasks were due before it. */
export const shardMs = 1_000_000

const [shardCount, sessionId, empty] = [8, 1, new Uint8Array(0)]
const target = { webhook: { url: 'https://api.example', method: 1, headers: {} } }
const spec = encodeSpec({ target, payload: empty, contentType: '', labels: {}, metadata: {} })

const toKey = (id: string): string => (id.includes('/') ? id : `default/${id}`)
const toId = (key: string): string => key.replace('default/', '')

export class PermitRig {
  readonly clock: SteppedClock
  readonly due: DueTasks
  readonly limits: ShardLimits
  readonly asking: AskingTasks
  /** The tasks that have stopped asking in place without a lease, and so returned their slots. */
  readonly left: string[] = []
  /** The tasks among those that were sent to their lines. */
  readonly refused: string[] = []
  /** The tasks that have got their permits in place. */
  readonly permitted: string[] = []
  /** How often the shard has asked for a pass. */
  passRequestCount = 0
  isPaused = false
  term = 1
  readonly #table = new ResourceTable()
  readonly #coordinators = new Map<RaftGroupId, ScriptedCoordinator>()
  readonly #silences: Map<RaftGroupId, Silence>
  #planned: TaskRecord[] = []
  #taskCount = 0

  /** Returns a leader whose first report has been answered. `sibling` is on the same node. */
  static async start(limits: Limits, sibling?: PermitRig): Promise<PermitRig> {
    const rig = new PermitRig(sibling)
    rig.setLimits(limits)
    await rig.pass()
    rig.coordinator.takeReports()
    return rig
  }

  constructor(sibling?: PermitRig) {
    const none = (): undefined => undefined
    const records = {
      readTask: none,
      readSchedule: none,
      readReservation: none,
      readOutcomeList: none,
    }
    const due = new DueTasks(createMachine({ records, meta: emptyShardMeta }))
    due.machine.beginLoad(2 * shardMs)
    due.machine.endLoad()
    this.due = due
    this.clock = sibling?.clock ?? new SteppedClock()
    this.#silences = sibling === undefined ? new Map() : sibling.#silences
    const view = new LimitView({ table: () => this.#table })
    const agingMsOf = (namespace: string, queue: string): number =>
      `${namespace}/${queue}` === queueScope ? 60_000 : 0
    const requestPass = (): void => void (this.passRequestCount += 1)
    const weightOf = view.weightOf.bind(view)
    const waiting = new WaitingTasks({ due: () => due, agingMsOf, weightOf })
    this.limits = new ShardLimits({
      shard: 3 as RaftGroupId,
      shardCount: () => shardCount,
      view,
      isViewCurrent: () => true,
      agingMsOf,
      clock: this.clock,
      due: () => due,
      waiting,
      overflow: new Overflow(() => due, waiting, requestPass),
      requestPass,
      silences: this.#silences,
      call: (home, _, report) =>
        this.#coordinatorAt(home).receive(report as PermitReport, this.clock) as never,
    })
    this.asking = new AskingTasks({
      due: () => due,
      limits: this.limits,
      isPaused: () => this.isPaused,
      onLeave: (key) => this.left.push(toId(key)),
      onAnswer: ({ refused, permitted }) => {
        this.permitted.push(...permitted.map(({ key }) => toId(key)))
        for (const task of refused) this.limits.park(task, nameWaitList(task), () => false)
        this.refused.push(...refused.map(({ key }) => toId(key)))
      },
    })
    this.#apply({ type: 'RaiseLevel', level: latestLevel })
    this.#apply({ type: 'AdvanceClock', clockMs: shardMs, sparesSessions: false })
    this.#apply({ type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 60_000 })
  }

  get permits(): Permits {
    return this.limits.permits ?? assert.fail('the shard does not lead')
  }

  get coordinator(): ScriptedCoordinator {
    return this.coordinatorOf('default')
  }

  coordinatorOf(namespace: string): ScriptedCoordinator {
    return this.#coordinatorAt(findHome(namespace, shardCount))
  }

  setLimits({ queue = {}, key = {}, host = {} }: Limits, namespace = 'default'): void {
    const ofQueue = apiCodec('Queue').encode({ rateLimit: queue, defaultKeyLimit: key })
    this.#store('queue', `${namespace}/q`, ofQueue)
    this.#store('hostLimit', hostScope, apiCodec('HostLimit').encode({ limit: host }))
    this.limits.begin(this.term)
  }

  /** Gives one concurrency key settings of its own. */
  setKey(key: string, settings: MessageInputs['Key']): void {
    this.#store('key', `${queueScope}/${key}`, apiCodec('Key').encode(settings))
    this.limits.begin(this.term)
  }

  /** Creates due tasks. Their ids are separated by spaces. */
  create(ids: string, options: TaskOptions = {}): void {
    for (const id of ids.split(' ')) {
      const definition = this.#define(id, options)
      this.#apply({ type: 'CreateTask', key: toKey(id), definition, requestHash: 0 })
    }
  }

  /** Replaces a task's definition, but keeps its due time. */
  update(id: string, options: TaskOptions): void {
    const { key, nextAttemptAtMs: fireAtMs } = this.read(id)
    const definition = this.#define(id, { fireAtMs, ...options })
    this.#apply({ type: 'UpdateTask', key, definition, expectedVersion: 0, requestHash: 0 })
  }

  /** Deletes tasks, whether they wait or run. */
  remove(ids: string): void {
    const removal = { force: true, expectedVersion: 0, requestHash: 0, memoryMs: 0 }
    for (const id of ids.split(' ')) this.#apply({ type: 'DeleteTask', key: toKey(id), ...removal })
  }

  read(id: string): TaskRecord {
    return this.due.machine.readTask(toKey(id)) ?? assert.fail(`${id} does not exist`)
  }

  /** Lets time pass. By default, that is enough for a few round trips. */
  async pass(ms = 10): Promise<void> {
    await this.clock.pass(ms)
    if (this.#planned.length === 0) this.limits.audit(true)
  }

  /** Makes the coordinator hand out permits to the lines that wait. */
  async grant(count: number): Promise<void> {
    this.coordinator.freeCount += count
    await this.callShard()
  }

  /** Makes the coordinator ask for a report. */
  async callShard(): Promise<void> {
    this.limits.reportTo(findHome('default', shardCount))
    await this.pass()
  }

  /** Plans a pass as `GrantPlanner` does, with this many free slots. `commit` applies its entry. */
  plan(slotCount = Infinity, asOfMs: number = shardMs): void {
    const { due, limits, asking } = this
    limits.begin(this.term)
    asking.prune()
    due.collectDue(Infinity)
    for (const job of due.takeWork(Infinity)) this.#parkJob(job)
    const taken: TaskRecord[] = []
    const permitted = asking.takePermitted(asOfMs)
    while (taken.length < slotCount) {
      const [task] = due.takeReady(1)
      if (task === undefined) break
      const waitList = limits.inPlaceCondition.waitListFor(task, asOfMs)
      if (waitList === undefined) taken.push(task)
      else limits.park(task, waitList, () => false)
    }
    this.#planned = [...permitted, ...asking.add(taken, asOfMs)]
    for (const task of this.#planned) limits.spendPermit(task, asOfMs)
  }

  /** Applies the planned leases, and returns the ids of their tasks. */
  commit(): string {
    const keys = this.#planned.splice(0).map(({ key }) => key)
    if (keys.length > 0) this.#apply({ type: 'GrantLeases', sessionId, start: true, keys })
    this.permits.held.settle()
    return keys.map(toId).join(' ')
  }

  /** Runs a whole pass, waits for the reports that follow, and returns the tasks that started. */
  async runPass(slotCount = Infinity): Promise<string> {
    this.plan(slotCount)
    const started = this.commit()
    await this.pass()
    return started
  }

  /** The number of jobs that the shard offers to workers, by their keys. */
  get offered(): Record<string, number> {
    const lines = [...this.limits.waiting.listLines()].filter(({ countInSet }) => countInSet > 0)
    return Object.fromEntries(lines.map(({ key, countInSet }) => [key, countInSet]))
  }

  /** Orders jobs as `WorkerMatcher.lease` does. Resolves with those that were leased. */
  async beginOrder(ids: string): Promise<string> {
    const { limits, due, permits } = this
    const reserved = ids.split(' ').map((id): WaitingTask => {
      const job = limits.waiting.find(toKey(id)) ?? assert.fail(`${id} is in no line`)
      limits.waiting.reserve(job)
      permits.claim(job)
      return job
    })
    const lacking = reserved.filter((job) => limits.needsPermit(job))
    if (lacking.length > 0) await permits.ask(lacking)
    for (const job of reserved) {
      const task = limits.needsPermit(job) ? undefined : due.takeTask(job.key, shardMs)
      if (task === undefined) {
        permits.held.release(job.key)
        limits.waiting.putBack(job)
      } else {
        limits.spendPermit(task, shardMs)
        this.#planned.push(task)
      }
    }
    return limits.permits === undefined ? '' : this.commit()
  }

  /** Orders jobs, and returns those that were leased, or 'waiting' if that takes over `ms`. */
  async order(ids: string, ms = 10): Promise<string> {
    const leased = this.beginOrder(ids)
    await this.pass(ms)
    return Promise.race([leased, Promise.resolve('waiting')])
  }

  #parkJob(job: TaskRecord): void {
    const { priority, extra } = job.definition
    const list = { queue: qualifyQueue(job.key, 'q'), handler: extra?.handler ?? '', priority }
    this.limits.waiting.park(job, waitListKey({ type: 'work', ...list }))
  }

  #define(id: string, options: TaskOptions): TaskDefinition {
    this.#taskCount += 1
    const { handler, fairness, priority = 5, fireAtMs = this.#taskCount } = options
    const concurrencyKey = id.replace(/^.*\/|\d+$/g, '')
    const extra = {
      jitterMs: 0,
      callbacks: [],
      basicSpec: empty,
      concurrencyKey,
      ...(handler !== undefined && { handler }),
      ...(fairness !== undefined && { fairness }),
    }
    return { ...anyDefinition, fireAtMs, priority, extra, spec }
  }

  #apply(command: Command): void {
    const { machine } = this.due
    const entry = { index: machine.appliedIndex + 1, term: this.term }
    assert.ok(machine.apply(entry, { atMs: shardMs, commands: [command] })[0]?.ok)
  }

  #store(kind: 'queue' | 'key' | 'hostLimit', key: string, value: Uint8Array): void {
    const expected = this.#table.get(kind, key)?.version ?? 'absent'
    const changes = [{ kind, key, value, expected }] as const
    assert.ok(this.#table.apply({ changes, requestHash: 0, atMs: 1 }).ok)
  }

  #coordinatorAt(home: RaftGroupId): ScriptedCoordinator {
    const coordinator = this.#coordinators.get(home) ?? new ScriptedCoordinator()
    this.#coordinators.set(home, coordinator)
    return coordinator
  }
}

/** Returns the ids of one task for each of `count` different keys. */
export function nameTasksOfKeys(count: number, prefix = 'k'): string {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}-1`).join(' ')
}
