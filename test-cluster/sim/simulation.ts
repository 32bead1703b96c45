// Assembles a deterministic simulation of a whole cluster in one thread: real nodes on virtual
// machines, with clients, receivers, faults and checkers. run.ts runs it.

import { raftGroupId, type RaftGroupId, type NodeId } from '#base/brand'
import { createPrng, type Prng } from '#base/prng'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import { type NodeConfig, parseConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { clockErrorMaxMs } from '#engine/leader/clock-quorum'
import type { LocalShard } from '#engine/leader/local-shard'
import type { ShardReplica } from '#engine/shard/replica'
import type { TaskRecord } from '#machine'
import { apiCodec, type MessageName, shardOf } from '#proto'
import type { LogStore } from '#raft/host/ports'
import { CallbackChecker } from './checkers/callbacks.ts'
import { DeliveryChecker } from './checkers/deliveries.ts'
import { EntryTimes } from './checkers/entry-times.ts'
import { LeaderChecker } from './checkers/leaders.ts'
import { LeaseChecker } from './checkers/leases.ts'
import { OccurrenceChecker } from './checkers/occurrences.ts'
import { RaftLogChecker } from './checkers/raft-log.ts'
import { ReadingChecker } from './checkers/readings.ts'
import { ReplicaChecker } from './checkers/replicas.ts'
import { type Span, StartChecker } from './checkers/starts.ts'
import { Client } from './client.ts'
import { EventQueue } from './event-queue.ts'
import { SampledExecutorFaults } from './executor-faults.ts'
import { FaultInjector, jumpMsMax } from './fault-injector.ts'
import { History } from './history.ts'
import { MachineClock } from './machine-clock.ts'
import { Peaks } from './peaks.ts'
import { type FaultKind, placeOf, type SimulationPlan } from './plan.ts'
import { canElect, leaderWaitMsMax, observeRaftGroup } from './quorums.ts'
import { handlesOf, isRebuilt } from './rebuilt.ts'
import { keyOf, Receivers } from './receivers.ts'
import { Trace } from './trace.ts'
import { VirtualDisk } from './virtual-disk.ts'
import type { VirtualLocation } from './virtual-location.ts'
import { type MachineContext, VirtualMachine, type VirtualProcess } from './virtual-machine.ts'
import { VirtualNetwork } from './virtual-network.ts'
import { VirtualStream } from './virtual-stream.ts'
import { createExtraWorkload, type RunningWorkload } from './workload/extra-workloads.ts'
import { isExtra } from './workload/extra-workload.ts'
import {
  type ClientContext,
  lostCallMessage,
  RecordingClient,
} from './workload/recording-client.ts'
import { Workers } from './workload/workers.ts'

const callTimeoutMs = 5_000
const hopMsMax = 3
/** A node must exit within this time after its state store has failed. */
const failedMsMax = 5_000
/** The time allowed for a leader that is cut off from the metadata group to learn of a pause. */
const cutMsMax = 20_000
const leaderLookMs = 100
/** Only this many violations are kept, since the first is the most informative. */
const violationsMax = 20

export class Simulation {
  readonly plan: SimulationPlan
  /** The backup location. Without one, the cluster makes no backups. */
  private readonly location: VirtualLocation | undefined
  readonly queue = new EventQueue()
  readonly trace = new Trace(() => this.queue.nowMs)
  readonly history = new History()
  readonly violations: string[] = []
  readonly network: VirtualNetwork
  readonly machines: readonly VirtualMachine[]
  readonly receivers: Receivers
  readonly injector: FaultInjector
  readonly clients: readonly Client[]
  readonly workers: Workers
  readonly extra: RunningWorkload | undefined
  readonly peaks: Peaks
  readonly raftLog: RaftLogChecker
  readonly replicas: ReplicaChecker
  readonly deliveries: DeliveryChecker
  readonly readings: ReadingChecker
  readonly occurrences: OccurrenceChecker
  readonly callbacks: CallbackChecker
  readonly starts: StartChecker
  readonly leaders: LeaderChecker
  readonly executorFaults: SampledExecutorFaults = new SampledExecutorFaults(this)
  readonly entryTimes: EntryTimes = new EntryTimes()
  /** The number of times that a node became a leader. */
  elections = 0
  settledMs = 0
  readonly snapshots = { sent: 0, resumed: 0, broken: 0, staged: 0 }
  /** The number of logs that lost their newest writes in a way that no node could detect. */
  unprovable = 0
  private readonly prng: Prng
  private readonly touched = new Set<VirtualMachine>()
  /**
   * The last applied index of each replica object. A replica that moves away and back starts at 0.
   */
  private readonly applied = new WeakMap<LocalShard, number>()
  /** Each replica's voters at the time when it last applied an entry. */
  private readonly voters = new WeakMap<LocalShard, readonly NodeId[]>()

  constructor(plan: SimulationPlan, location?: VirtualLocation) {
    this.plan = plan
    this.location = location
    const violated = (what: string): void => this.violated(what)
    const stream = (number: number): Prng => createPrng(Math.imul(plan.seed, 0x9e3779b1) + number)
    this.prng = stream(1)
    this.network = new VirtualNetwork(this.queue, stream(2))
    this.receivers = new Receivers(stream(3), plan.manners)
    this.raftLog = new RaftLogChecker(violated)
    this.replicas = new ReplicaChecker(violated)
    this.leaders = new LeaderChecker(leaderWaitMsMax(plan), violated)
    const { history } = this
    const nowMs = (): number => this.queue.nowMs
    this.readings = new ReadingChecker(history, violated, nowMs)
    this.callbacks = new CallbackChecker(violated)
    const recordOf = (key: string): TaskRecord | undefined => this.recordOf(key)
    const slackMs = callSlackMs(plan)
    this.occurrences = new OccurrenceChecker({ history, recordOf, beganMs: 0, slackMs }, violated)
    const granted = (key: string, token: number): Span => {
      const ms = this.entryTimes.seenMs(this.shardOfKey(key), token) ?? nowMs()
      return { fromMs: ms, untilMs: ms }
    }
    const holdLagMs = (): number => (plan.faults.length === 0 ? 1_000 : cutMsMax)
    this.starts = new StartChecker({ history, granted, holdLagMs }, violated)
    const { starts, occurrences, callbacks } = this
    const aheadMsMax = (): number => this.aheadMsMax()
    const seen = { history, starts, occurrences, callbacks, aheadMsMax }
    this.deliveries = new DeliveryChecker(seen, violated)
    const machineContext = this.machineContext(stream(4))
    const ids = Array.from({ length: plan.nodes }, (_, i) => (i + 1) as NodeId)
    this.machines = ids.map((id) => {
      const prng = stream(100 + id)
      const disk = new VirtualDisk(stream(200 + id), plan.disk)
      return new VirtualMachine(machineContext, { id, disk, clock: this.createClock(prng), prng })
    })
    this.injector = new FaultInjector(
      {
        plan,
        queue: this.queue,
        trace: this.trace,
        network: this.network,
        machines: this.machines,
        onWipe: (machine) => this.raftLog.wiped(machine.id),
        isRebuilt: (machine) => isRebuilt(machine, this.machines),
        breakStreams: () => {
          const senders = [...machineContext.peers.listening.values()]
          return senders.reduce((sum, sender) => sum + sender.breakStreams(), 0)
        },
      },
      stream(5),
    )
    this.clients = Array.from({ length: plan.clients }, (_, i) =>
      this.client(i + 1, stream(300 + i)),
    )
    const leases = new LeaseChecker(violated)
    const api = new RecordingClient(this.clientContext(), 0, stream(6))
    const stateOf = (key: string): string | undefined => recordOf(key)?.state
    this.workers = new Workers(api, { leases, recordOf, stateOf, aheadMsMax }, plan.workers)
    const peakApi = new RecordingClient(this.clientContext(), 98, stream(8))
    this.peaks = new Peaks(peakApi, this.machines, plan.timing.tickMs)
    this.extra = createExtraWorkload(plan, {
      api: new RecordingClient(this.clientContext(), 99, stream(7)),
      recordOf,
      isCalm: plan.faults.length === 0,
      violated,
      openStream: (listener) =>
        new VirtualStream(this.queue, this.prng, this.prng.pick(this.machines).process, listener),
      shardOf: (key) => this.shardOfKey(key),
      underWay: (place) => this.underWay(place),
      beganMs: (key, token) => granted(key, token).fromMs,
    })
  }

  violated(what: string): void {
    if (this.violations.length < violationsMax) this.violations.push(what)
    this.trace.say('checker', `VIOLATION ${what.split('\n')[0]}`)
  }

  private createClock(prng: Prng): MachineClock {
    const reach = this.plan.clockOffsetMsMax
    return new MachineClock(() => this.queue.nowMs, {
      offsetMs: reach === 0 ? 0 : prng.range(-reach, reach + 1),
      rate: reach === 0 ? 1 : 1 + prng.range(-90, 91) / 1_000_000,
      monotonicZeroMs: prng.range(1_000, 1_000_000),
    })
  }

  /** Returns the most by which a healthy clock is ahead of the true time. */
  private aheadMsMax(): number {
    let most = 0
    for (const machine of this.machines) {
      if (this.plan.misledClocks.includes(machine.id)) continue
      most = Math.max(most, machine.clock.aheadMs)
    }
    return most
  }

  private machineContext(peerPrng: Prng): MachineContext {
    const { plan, queue, trace, network } = this
    return {
      plan,
      queue,
      trace,
      peers: {
        network,
        prng: peerPrng,
        listening: new Map(),
        isOn: (node) => this.machines[node - 1]?.isOff === false,
        codecEvery: plan.codecEvery,
        snapshots: this.snapshots,
        onRaft: (from, group, message) => this.raftLog.checkSentMessage(from, group, message),
      },
      executor: {
        receivers: this.receivers,
        trueMs: () => queue.nowMs,
        later: (delayMs, act) => void queue.after(delayMs, act),
        onSend: (attempt) => this.checkSend(keyOf(attempt), attempt.token),
        onArrival: (arrival) => {
          const { key, attempt, manner, node } = arrival
          trace.say('receiver', `${key} attempt ${attempt} of node ${node}: ${manner}`)
          this.receivers.arrivals.push(arrival)
          this.injector.stalls.onArrival(arrival)
          if (isExtra(arrival.body)) this.extra?.arrived(arrival)
          else this.deliveries.arrived(arrival)
        },
      },
      location: this.location,
      configOf: (node) => this.buildConfig(node),
      touched: (machine) => {
        this.touched.add(machine)
        trace.mix(queue.nowMs)
        trace.mix(machine.id)
      },
      watchLog: (machine, log) => this.watchLog(machine, log),
      endMarkerWriteBegins: (machine) => this.raftLog.lives.endMarkerWriteBegins(machine.id),
      examine: (machine) => this.replaceDiskIfLossIsUndetectable(machine),
      onNodeEvent: (machine, event) => {
        if (event.type === 'warning') trace.say(machine.name, `warns: ${event.message}`)
        else if (event.type === 'leader') {
          if (event.leading) this.elections += 1
          const what = event.leading ? 'leads' : 'follows in'
          trace.say(machine.name, `${what} shard ${event.group}, term ${event.term}`)
        } else if (event.type !== 'fatal') trace.say(machine.name, event.type)
      },
      violated: (what) => this.violated(what),
    }
  }

  private buildConfig(node: NodeId): NodeConfig {
    const { plan } = this
    return parseConfig(
      {
        node: { id: node, dataDirectory: directoryOf(node) },
        cluster: {
          name: 'sim',
          nodes: this.machines.map(({ id }) => ({
            id,
            ...placeOf(plan, id),
            client: `node-${id}:7400`,
            peer: `node-${id}:7401`,
            admin: `node-${id}:7402`,
          })),
          shards: plan.shards,
          replicationFactor: plan.replicationFactor,
          replaceAfterMs: plan.replaceAfterMs,
        },
        // A stop must be over before the fault injector starts the node again.
        timing: { ...plan.timing, stopTimeoutMs: 4_000 },
        backup: this.location?.config,
        raft: { retainedBytes: plan.retainedBytes },
        webhook: { concurrency: plan.concurrency },
        ...(plan.extra === 'takeovers' ? { secrets: { keyFile: 'key' } } : {}),
      },
      'simulation',
    )
  }

  private watchLog(machine: VirtualMachine, log: LogStore): LogStore {
    const { raftLog } = this
    return {
      recovered: () => {
        const groups = log.recovered()
        raftLog.recovered(machine.id, groups, log.damagedRaftGroups(), machine.disk.damageCount > 0)
        return groups
      },
      damagedRaftGroups: () => log.damagedRaftGroups(),
      write: async (round) => {
        raftLog.writes(machine.id, round)
        await log.write(round)
        raftLog.durable(machine.id, round)
      },
      release: (group, meta) => log.release(group, meta),
      close: () => log.close(),
    }
  }

  /**
   * Replaces a machine's disk if its damage is undetectable. That is the case if writes after the
   * last durable-end marker are lost and no valid record follows them. The node would start without
   * them, which is outside the fault model.
   */
  private async replaceDiskIfLossIsUndetectable(machine: VirtualMachine): Promise<void> {
    const { raftLog, trace } = this
    const log = await machine.disk.previewRecovery(walOf(machine.id))
    const found = raftLog.lives.findings(machine.id, log.recovered(), log.damagedRaftGroups())
    const findings = [...found.values()]
    trace.say(machine.name, `its log: ${[...found].map((each) => each.join(' ')).join(', ')}`)
    if (!findings.includes('lost since the durable-end marker')) return
    this.unprovable += 1
    trace.say(machine.name, 'gets another disk: nothing would tell what it lost')
    raftLog.wiped(machine.id)
    machine.disk.wipe()
  }

  private client(number: number, prng: Prng): Client {
    return new Client(this.clientContext(), number, prng)
  }

  private clientContext(): ClientContext {
    return {
      plan: this.plan,
      targets: { task: 'http://receiver.test/hook', callback: 'http://receiver.test/callback' },
      history: this.history,
      trace: this.trace,
      nowMs: () => this.queue.nowMs,
      nodes: Array.from({ length: this.plan.nodes }, (_, i) => (i + 1) as NodeId),
      pause: (ms) => new Promise((resolve) => void this.queue.after(ms, resolve)),
      call: (node, method, request) => this.call(node, method, request),
      readings: this.readings,
      violated: (what) => this.violated(what),
      directoryTerm: () => {
        const parts = this.machines.map((machine) => handlesOf(machine)?.get(metadataGroupId))
        return Math.max(...parts.map((handle) => handle?.status().term ?? 0))
      },
    }
  }

  // The following methods carry the clients' calls.

  private call(node: NodeId, method: string, request: object): Promise<object> {
    const { queue } = this
    const machine = this.machines[node - 1] as VirtualMachine
    return new Promise((resolve, reject) => {
      let wasLost = false
      queue.after(callTimeoutMs + hopMsMax, () => {
        reject(new Error(wasLost ? lostCallMessage : 'no answer in time'))
      })
      const isLost = (): boolean => {
        wasLost = this.plan.faults.length > 0 && this.prng.range(0, 50) === 0
        return wasLost
      }
      const back = (settle: () => void): void => {
        if (!isLost()) queue.after(this.hopMs(), settle)
      }
      if (isLost()) return
      queue.after(this.hopMs(), () => {
        const { process } = machine
        const handler = process?.handlers?.[method]
        if (process === undefined || handler === undefined) {
          back(() => reject(new SchedulerError('STOPPING', 'nobody serves here')))
          return
        }
        process.enter(() => {
          handler(roundTripRequest(method, request), { timeoutMs: callTimeoutMs }).then(
            (answer) => back(() => resolve(answer)),
            (error: unknown) => {
              const { troubles, damageCount } = machine.disk
              const isOurs = !(error instanceof SchedulerError) && troubles + damageCount === 0
              if (isOurs) this.violated(`${method} failed unexpectedly: ${formatError(error)}`)
              back(() => reject(error))
            },
          )
        })
      })
    })
  }

  private hopMs(): number {
    return this.prng.range(100, hopMsMax * 1_000) / 1_000
  }

  // The following methods feed the checkers.

  shardOfKey(key: string): RaftGroupId {
    const slash = key.indexOf('/')
    const at = key.lastIndexOf('@')
    const id = key.slice(slash + 1, at < 0 ? undefined : at)
    return raftGroupId(shardOf(key.slice(0, slash), id, this.plan.shards))
  }

  private checkSend(key: string, token: number): void {
    const group = this.shardOfKey(key)
    for (const machine of this.machines) {
      // Skip damaged stores. Reading from one would make the node detect the damage.
      if (machine.disk.hasFailed || machine.disk.rows.hasRot) continue
      const replica = machine.process?.node?.shards.shards.get(group)?.local.replica
      const newest = replica?.machine.readTask(key)?.lease?.token ?? 0
      this.deliveries.sent(key, token, newest)
    }
  }

  /** Starts to check periodically that every Raft group that could elect a leader has one. */
  watchLeaders(): void {
    const { plan, queue, machines, network } = this
    queue.after(leaderLookMs, () => this.watchLeaders())
    if (!canElect({ ...plan, networkFaults: network.networkFaults })) return
    for (let group: number = metadataGroupId; group <= plan.shards; group += 1) {
      const look = observeRaftGroup(group as RaftGroupId, machines, network)
      this.leaders.look(group, queue.nowMs, look)
    }
  }

  /** Checks the machines that ran code. It is called after each event and its promise callbacks. */
  observe(): void {
    for (const machine of this.touched) {
      const { process } = machine
      if (process === undefined || process.hasFailed) continue
      if (machine.disk.hasFailed) this.observeFailed(machine, process)
      else if (process.node !== undefined) this.observeProcess(machine, process)
    }
    this.touched.clear()
  }

  /** Checks that a node whose state store has failed exits, instead of staying up uselessly. */
  private observeFailed(machine: VirtualMachine, process: VirtualProcess): void {
    process.failedSinceMs ??= this.queue.nowMs
    if (this.queue.nowMs < process.failedSinceMs + failedMsMax) return
    this.violated(`${machine.name} goes on though its state failed`)
  }

  private observeProcess(machine: VirtualMachine, process: VirtualProcess): void {
    for (const [group, { local }] of process.node?.shards.shards ?? []) {
      const { replica } = local
      const index = replica.appliedIndex
      const before = this.applied.get(local) ?? 0
      if (index === before) continue
      this.applied.set(local, index)
      this.entryTimes.applied(group, index, this.queue.nowMs)
      if (index < before)
        this.replicas.reportIndexDecrease(machine.name, group, { from: before, to: index })
      const { stateHashHigh, stateHashLow } = replica.machine.meta()
      const stateHash = `${stateHashHigh.toString(16)}-${stateHashLow.toString(16)}`
      this.replicas.applied(machine.name, group, { index, stateHash })
      const term = replica.appliedTerm
      const voters = this.findCommittingVoters(local)
      if (index > 0) this.raftLog.applied(group, { index, term, voters })
      this.trace.mix(index)
      this.trace.mixText(stateHash)
    }
  }

  /**
   * Returns the voters whose majority must hold the entry that was just applied. An entry that
   * changes the membership is committed by the previous voters. For a change of one voter the
   * smaller set is used, since a majority of the larger set includes a majority of it.
   */
  private findCommittingVoters(local: LocalShard): readonly NodeId[] {
    const { voters, votersOutgoing } = local.handle.status().membership
    if (votersOutgoing.length > 0) return votersOutgoing
    const before = this.voters.get(local) ?? voters
    this.voters.set(local, voters)
    return before.length < voters.length ? before : voters
  }

  recordOf(key: string): TaskRecord | undefined {
    return this.newestReplica(this.shardOfKey(key))?.machine.readTask(key)
  }

  private underWay(place: string): number {
    let count = 0
    for (let shard = 1; shard <= this.plan.shards; shard += 1) {
      count += this.newestReplica(shard as RaftGroupId)?.due.leases.countAt(place) ?? 0
    }
    return count
  }

  private newestReplica(group: RaftGroupId): ShardReplica | undefined {
    let newest: ShardReplica | undefined
    for (const { disk, process } of this.machines) {
      if (disk.hasFailed || disk.rows.hasRot) continue
      const replica = process?.node?.shards.shards.get(group)?.local.replica
      if (replica === undefined || replica.appliedIndex <= (newest?.appliedIndex ?? -1)) continue
      newest = replica
    }
    return newest
  }
}

const directoryOf = (node: number): string => `/node-${node}`
const walOf = (node: number): string => `${directoryOf(node)}/wal`
/** The faults under which a node always knows the time of a majority (CLOCK-3). */
const leavesMajorityKnown: readonly FaultKind[] = [
  'clockJump',
  'clockRate',
  'slowDisk',
  'leaderChurn',
]

/** Returns the maximum error of the time that a node assigns to a call. */
export function callSlackMs({ clockOffsetMsMax, faults }: SimulationPlan): number {
  const mayLie = faults.includes('clockJump') || faults.includes('clockRate')
  if (!mayLie) return 2 * clockOffsetMsMax + 50
  // A node that has just started or is cut off uses its own clock.
  const isKept = faults.every((kind) => leavesMajorityKnown.includes(kind))
  return isKept ? 2 * (clockOffsetMsMax + clockErrorMaxMs) : jumpMsMax
}

function formatError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}

/** Encodes and decodes a request, so that omitted fields get their protobuf defaults. */
export function roundTripRequest(method: string, request: object): never {
  const codec = apiCodec(`${method.slice(method.indexOf('/') + 1)}Request` as MessageName)
  return codec.decode(codec.encode(request as never)) as never
}
