// Runs the real limits and state machines of eight shards in virtual time. It leaves out Raft and
// the rest of a node, so that minutes of lost messages and moving leaders cost little.

import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import { createPrng, type Prng } from '#base/prng'
import { WaitingTasks } from '#engine/dispatch/lines/waiting-tasks'
import { Overflow } from '#engine/dispatch/memory/overflow'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { ResourceTable } from '#engine/catalog/resource-table'
import { anyDefinition } from '#engine/machine/testing/plain-definition'
import { commandFromFields } from '#engine/shard/codec/command-codec'
import { BucketStore, type BucketStoreOptions } from '#engine/dispatch/coordinator/bucket-store'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import { ShardLimits, type ShardLimitsOptions } from '#engine/dispatch/limits/shard-limits'
import { StartConditions } from '#engine/dispatch/pass/start-conditions'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { type Command, createMachine, emptyShardMeta, latestLevel, type Machine } from '#machine'
import { apiCodec, type MessageInputs } from '#proto'
import { EventQueue } from '#test-cluster/sim/event-queue'
import { epochMs } from '#test-cluster/sim/machine-clock'

export type Limit = MessageInputs['RateLimit']

const [shardCount, commitMs, dayMs, sessionId] = [8, 2, 86_400_000, 1]
const [url, empty] = ['https://api.example', new Uint8Array(0)]
const target = { webhook: { url, method: 1, headers: {} } }
const spec = encodeSpec({ target, payload: empty, contentType: '', labels: {}, metadata: {} })

export class LimitRig {
  readonly queue = new EventQueue()
  readonly table = new ResourceTable()
  readonly prng: Prng
  readonly shards: RigShard[]
  /** `running` counts the attempts of all shards, including the one that starts. */
  readonly starts: { atMs: number; shard: number; running: number }[] = []
  /** This percentage of the messages is lost, as many are late, and as many come twice. */
  faultPercent = 0
  runMs = 100
  refusesWrites = false
  #taskCount = 0

  constructor(seed = 1) {
    this.prng = createPrng(seed)
    this.shards = Array.from({ length: shardCount }, (_, at) => new RigShard(this, at + 1))
  }

  setLimits(limits: { queue?: Limit; key?: Limit; host?: Limit }, slowStartSeconds = 0): void {
    const { queue: rateLimit = {}, key: defaultKeyLimit = {}, host: limit = {} } = limits
    const queue = { rateLimit, defaultKeyLimit, slowStart: { seconds: slowStartSeconds } }
    const records = [
      ['queue', 'default/mail', apiCodec('Queue').encode(queue)],
      ['hostLimit', `default//${url}`, apiCodec('HostLimit').encode({ limit })],
    ] as const
    const changes = records.map(([kind, key, value]) => {
      return { kind, key, value, expected: this.table.get(kind, key)?.version ?? 'absent' } as const
    })
    assert.ok(this.table.apply({ changes, requestHash: 0, atMs: 1 }).ok)
    for (const shard of this.shards) shard.limits.resourcesChanged()
    for (const shard of this.shards) shard.requestPass()
  }

  /** Creates due webhooks on random shards. */
  createTasks(count: number, keyOf = (_at: number) => 'k', shards = this.shards): void {
    for (let at = 0; at < count; at += 1) {
      const extra = { jitterMs: 0, callbacks: [], basicSpec: empty, concurrencyKey: keyOf(at) }
      const fireAtMs = epochMs - dayMs + (this.#taskCount += 1)
      const definition = { ...anyDefinition, fireAtMs, queue: 'mail', extra, spec }
      const key = `default/${this.#taskCount}`
      this.prng.pick(shards).apply({ type: 'CreateTask', key, definition, requestHash: 0 })
    }
  }

  /** From now on, one shard after the other gets a new leader. */
  moveLeaders(everyMs: number, turn = 0): void {
    this.queue.after(everyMs, () => {
      this.shards[turn % shardCount]?.elect(60)
      this.moveLeaders(everyMs, turn + 1)
    })
  }

  /** Lets time pass, and returns the starts in that time. */
  async pass(ms: number): Promise<LimitRig['starts']> {
    const [before, untilMs] = [this.starts.length, this.queue.nowMs + ms]
    this.queue.at(untilMs, () => {})
    while (this.queue.nowMs < untilMs && this.queue.step()) {
      assert.equal(this.queue.spinStack, undefined)
      await nextTurn()
    }
    return this.starts.slice(before)
  }

  carry(from: RigShard, to: RigShard, arrive: () => void): void {
    if (from === to) return queueMicrotask(arrive)
    const draw = Math.floor(this.prng.range(0, 100) / this.faultPercent)
    const fault = ['lost', 'late', 'twice'][draw]
    if (fault === undefined || fault === 'twice') to.clock.after(this.prng.range(1, 4), arrive)
    if (fault === 'late' || fault === 'twice') to.clock.after(this.prng.range(0, 4_000), arrive)
  }
}

class RigShard {
  readonly clock: Clock
  readonly machine: Machine
  readonly due: DueTasks
  readonly limits: ShardLimits
  readonly buckets: BucketStore
  /** A shard without free slots gets permits, but cannot spend them. */
  hasSlots = true
  stalledUntilMs = 0
  readonly #rig: LimitRig
  readonly #id: number
  #term = 1
  #isLeader = true
  #isStepping = false

  constructor(rig: LimitRig, id: number) {
    const { queue, table } = rig
    this.#rig = rig
    this.#id = id
    const after: Clock['after'] = (delayMs, act) => {
      let timer = queue.after(delayMs, () => {
        if (queue.nowMs >= this.stalledUntilMs) act()
        else timer = queue.at(this.stalledUntilMs, act)
      })
      return { cancel: () => timer.cancel() }
    }
    const now = (): number => queue.nowMs
    this.clock = { monotonicMs: now, wallMs: now, after, soon: (act) => void after(0, act) }
    const none = (): undefined => undefined
    const records = {
      readTask: none,
      readSchedule: none,
      readReservation: none,
      readOutcomeList: none,
    }
    this.due = new DueTasks(createMachine({ records, meta: emptyShardMeta }))
    this.machine = this.due.machine
    this.machine.beginLoad(epochMs + dayMs)
    this.machine.endLoad()
    this.buckets = new BucketStore({
      clock: { ...this.clock, wallMs: () => epochMs + now() },
      machine: () => this.machine,
      proposer: { propose: this.#propose },
    })
    const view = new LimitView({ table: () => table })
    const due = (): DueTasks => this.due
    const agingMsOf = (): number => 60_000
    const waiting = new WaitingTasks({ due, agingMsOf, weightOf: view.weightOf.bind(view) })
    this.limits = new ShardLimits({
      shard: id as RaftGroupId,
      shardCount: () => shardCount,
      view,
      isViewCurrent: () => true,
      agingMsOf,
      clock: this.clock,
      due,
      waiting,
      overflow: new Overflow(due, waiting, () => this.requestPass()),
      requestPass: () => this.requestPass(),
      call: this.#call,
      buckets: this.buckets,
    })
    this.apply({ type: 'RaiseLevel', level: latestLevel })
    this.apply({ type: 'AdvanceClock', clockMs: epochMs, sparesSessions: false })
    this.apply({ type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 60_000 })
  }

  apply(command: Command): void {
    const entry = { index: this.machine.appliedIndex + 1, term: this.#term }
    assert.ok(this.machine.apply(entry, { atMs: epochMs, commands: [command] })[0]?.ok)
    this.requestPass()
  }

  /** Deposes the leader. The next one begins after this time. */
  elect(afterMs: number): void {
    this.#isLeader = false
    this.limits.follow()
    this.clock.after(afterMs, () => {
      this.#isLeader = true
      this.#term += 1
      this.requestPass()
    })
  }

  requestPass(): void {
    if (!this.#isStepping) this.clock.soon(() => this.#step())
    this.#isStepping = true
  }

  /** Does what the leader scheduler does for limits, with one log entry in flight at a time. */
  #step(): void {
    const { due, limits } = this
    this.#isStepping = false
    if (!this.#isLeader) return
    limits.begin(this.#term)
    due.collectDue(10_000)
    const keys: string[] = []
    for (const task of this.hasSlots ? due.takeReady(10_000) : []) {
      const waitList = new StartConditions([limits.condition]).admit(task, epochMs)
      if (waitList === undefined) keys.push(task.key)
      else limits.park(task, waitList, () => false)
    }
    if (keys.length === 0) return
    this.#isStepping = true
    this.clock.after(commitMs, () => {
      this.#isStepping = false
      for (const key of keys) this.#start(key)
      limits.permits?.held.settle()
    })
  }

  #start(key: string): void {
    const { shards, starts, queue, prng, runMs } = this.#rig
    this.apply({ type: 'GrantLeases', sessionId, start: true, keys: [key] })
    const running = shards.reduce((sum, { machine }) => sum + machine.leaseCount, 0)
    starts.push({ atMs: queue.nowMs, shard: this.#id, running })
    const removal = { key, force: true, expectedVersion: 0, requestHash: 0, memoryMs: 0 }
    const end = (): void => this.apply({ type: 'DeleteTask', ...removal })
    this.clock.after(prng.range(0.5 * runMs, 1.5 * runMs), end)
  }

  readonly #propose: BucketStoreOptions['proposer']['propose'] = (commands, _, settle) => {
    if (this.#rig.refusesWrites) return settle(new Error('the shard is overloaded'))
    for (const fields of commands) this.apply(commandFromFields(fields))
    this.clock.after(commitMs, () => settle())
  }

  readonly #call: ShardLimitsOptions['call'] = (shard, name, request, timeoutMs) =>
    new Promise((resolve, reject) => {
      const to = this.#rig.shards[shard - 1] ?? assert.fail()
      const fail = (): void => reject(new Error('no leader answers'))
      const timer = this.clock.after(timeoutMs, fail)
      const handlers = {
        permits: () => to.limits.answerReport(request as never),
        requestReport: () => to.limits.reportTo(this.#id as RaftGroupId),
      }
      this.#rig.carry(this, to, () => {
        if (!to.#isLeader) return this.#rig.carry(to, this, fail)
        const answer = handlers[name]()
        this.#rig.carry(to, this, () => {
          timer.cancel()
          resolve(answer as never)
        })
      })
    })
}
