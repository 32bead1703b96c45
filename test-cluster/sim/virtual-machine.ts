// One machine of a simulation, with its disk, its clocks and a process that runs the real node. The
// process can start, stop, crash and pause, and fault-injector.ts decides when.

import { AssertionFailure } from '#base/assert'
import type { NodeId } from '#base/brand'
import type { Clock, Timer } from '#base/clock'
import type { Prng } from '#base/prng'
import type { Handler } from '#engine/api/request/status'
import { type Api, buildApiHandlers } from '#engine/server/server'
import { repairWarning } from '#engine/gateway/gateway-auditor'
import type { Executor, WebhookLimits } from '#engine/delivery/attempt'
import type { NodeConfig } from '#engine/kernel/config'
import type { NodeEnvironment } from '#engine/node/process/environment'
import type { SchedNode } from '#engine/node/node'
import type { NodeEvent } from '#engine/node/process/node-events'
import { rebuildWarning } from '#engine/node/replicas/assemble-shard'
import { openNode } from '#engine/node/open-node'
import type { LogStore } from '#raft/host/ports'
import type { DataDirectoryRequest } from '#storage'
import { StateDamageError } from '../../storage/disk/state-errors.ts'
import { WalDamageError } from '../../storage/wal/wal-errors.ts'
import { openWal } from '../../storage/wal/wal.ts'
import type { EventQueue } from './event-queue.ts'
import { type MachineClock, processClock } from './machine-clock.ts'
import type { SimulationPlan } from './plan.ts'
import type { Trace } from './trace.ts'
import type { VirtualCpu } from './virtual-cpu.ts'
import type { VirtualDisk } from './virtual-disk.ts'
import { type ExecutorContext, VirtualExecutor } from './virtual-executor.ts'
import type { VirtualLocation } from './virtual-location.ts'
import { type PeerContext, VirtualPeers } from './virtual-peers.ts'

/** What a machine needs from the simulation. */
export interface MachineContext {
  readonly plan: SimulationPlan
  readonly idleConnectionsMax?: number | undefined
  readonly queue: EventQueue
  readonly trace: Trace
  readonly peers: PeerContext
  readonly location?: VirtualLocation | undefined
  /** The simulation's receivers, or another executor for a process with this clock. */
  readonly executor: ExecutorContext | ((clock: Clock, limits: WebhookLimits) => Executor)
  readonly configOf: (node: NodeId) => NodeConfig
  /** Called when the process runs code, so that checkers inspect it after the current event. */
  readonly touched: (machine: VirtualMachine) => void
  /** Wraps a process's log store, so that checkers can observe it. */
  readonly watchLog: (machine: VirtualMachine, log: LogStore) => LogStore
  /** Called when a write of the durable-end marker begins. Call the result once it is durable. */
  readonly endMarkerWriteBegins: (machine: VirtualMachine) => () => void
  /** Inspects a possibly damaged log before the node starts. */
  readonly examine: (machine: VirtualMachine) => Promise<void>
  readonly onNodeEvent: (machine: VirtualMachine, event: NodeEvent) => void
  readonly violated: (what: string) => void
}

/** The minimum duration of one turn of the event loop. */
const turnMsMin = 0.02
/** A stumble is a crash within this time after the start. */
const stumbleMsMax = 80
/** A starved process runs for this fraction of the time that it waits. */
const shareOfStarved = 0.1
/** The minimum delay before a restart. */
const restartMsMin = 200
/** A stopping node waits this long for its streams to end, as its gRPC server does. */
const streamsGraceMs = 2_000

export class VirtualMachine {
  readonly id: NodeId
  readonly disk: VirtualDisk
  readonly clock: MachineClock
  readonly prng: Prng
  /** Without it, computing takes no virtual time. */
  readonly cpu: VirtualCpu | undefined
  process: VirtualProcess | undefined
  isPaused = false
  /** True without power. Connections then time out instead of being refused. */
  isOff = true
  /** The interval at which a starved process gets the CPU, or 0 if it is not starved. */
  starvedMs = 0
  /** The utilization that its event loop reports if it has no `cpu`. */
  utilization = 0
  /** True if another program has nearly filled the disk. */
  isDiskFull = false
  /** A test that damages a leader's state collects the mismatches here. Others are violations. */
  mismatches: string[] | undefined
  private hasProcessor = true
  startCount = 0
  /** The true times at which its processes ended. */
  readonly deathTimes: number[] = []
  /** The number of upcoming starts that will crash during startup. */
  stumbles = 0
  stumbleCount = 0
  /** True once the node has started successfully, so that its peers know it. */
  hasTakenPart = false
  private readonly sim: MachineContext
  /** The timers that fell due while the process was stalled. `deferred` holds its other input. */
  private lateTimers: (() => void)[] = []
  private deferred: (() => void)[] = []
  private isExamined = false

  constructor(
    sim: MachineContext,
    parts: {
      readonly id: NodeId
      readonly disk: VirtualDisk
      readonly clock: MachineClock
      readonly prng: Prng
      readonly cpu?: VirtualCpu | undefined
    },
  ) {
    this.sim = sim
    this.id = parts.id
    this.disk = parts.disk
    this.clock = parts.clock
    this.prng = parts.prng
    this.cpu = parts.cpu
  }

  get name(): string {
    return `node ${this.id}`
  }

  /** Whether its process is paused, or is starved and waits for its turn. */
  get isStalled(): boolean {
    return this.isPaused || !this.hasProcessor
  }

  start(): void {
    if (this.process !== undefined || this.isExamined) return
    if (this.disk.isSuspect) {
      this.isExamined = true
      this.sim.examine(this).then(
        () => {
          this.isExamined = false
          this.disk.isSuspect = false
          this.start()
        },
        (error: unknown) => this.sim.violated(`the look at a log failed: ${formatError(error)}`),
      )
      return
    }
    this.startCount += 1
    this.isOff = false
    this.sim.trace.say(this.name, 'starts')
    this.process = new VirtualProcess(this.sim, this)
    this.process.open()
    if (this.stumbles > 0) this.stumble(this.process)
  }

  private stumble(process: VirtualProcess): void {
    this.stumbles -= 1
    const delayMs = this.prng.range(0, stumbleMsMax * 1_000) / 1_000
    this.sim.queue.after(delayMs, () => {
      if (process !== this.process) return
      this.stumbleCount += 1
      this.end(this.prng.range(0, 2) === 0 ? 'killed' : 'lost power')
      this.startLater(0)
    })
  }

  startLater(delayMs: number): void {
    this.sim.queue.after(Math.max(restartMsMin, delayMs), () => this.start())
  }

  /** Ends the process abruptly. */
  end(how: 'killed' | 'lost power'): void {
    const { process } = this
    this.isPaused = false
    this.lateTimers = []
    this.deferred = []
    if (process === undefined && how === 'killed') return
    this.sim.trace.say(this.name, how)
    this.process = undefined
    this.isOff ||= how === 'lost power'
    this.deathTimes.push(this.sim.queue.nowMs)
    process?.die()
    if (how === 'killed') this.disk.killed()
    else this.disk.lostPower()
  }

  pause(): void {
    if (this.process !== undefined) this.isPaused = true
  }

  resume(): void {
    if (!this.isPaused) return
    this.isPaused = false
    this.runDeferred()
  }

  /** Catches up after a stall like a real event loop: due timers first, then pending input. */
  private runDeferred(): void {
    const { lateTimers, deferred } = this
    this.lateTimers = []
    this.deferred = []
    for (const act of [...lateTimers, ...deferred]) this.sim.queue.after(0, act)
  }

  /** Lets the process run only briefly, about every `everyMs`. A value of 0 ends the starvation. */
  starve(everyMs: number): void {
    const wasStarved = this.starvedMs > 0
    this.starvedMs = everyMs
    if (!wasStarved && everyMs > 0) this.withholdProcessor()
  }

  private withholdProcessor(): void {
    const { queue } = this.sim
    this.hasProcessor = this.starvedMs === 0
    if (this.hasProcessor) return
    queue.after((this.starvedMs * this.prng.range(50, 150)) / 100, () => {
      this.hasProcessor = true
      this.runDeferred()
      queue.after(this.starvedMs * shareOfStarved, () => this.withholdProcessor())
    })
  }

  /**
   * Runs `act` in the process. It is deferred during a stall, and dropped if the process is dead.
   */
  enter(process: VirtualProcess, act: () => void, isTimer = false): void {
    const { cpu } = this
    if (cpu === undefined) return this.enterNow(process, act, isTimer)
    for (const shard of process.node?.shards.shards.values() ?? []) cpu.chargeForShard(shard)
    cpu.run(() => {
      if (!isTimer) cpu.charge('message')
      this.enterNow(process, act, isTimer)
    })
  }

  private enterNow(process: VirtualProcess, act: () => void, isTimer: boolean): void {
    if (process !== this.process) return
    if (this.isStalled) {
      const late = isTimer ? this.lateTimers : this.deferred
      late.push(() => this.enter(process, act, isTimer))
      return
    }
    this.sim.touched(this)
    try {
      act()
    } catch (error) {
      this.sim.violated(`${this.name}: an error that nobody caught: ${formatError(error)}`)
    }
  }
}

export class VirtualProcess {
  /** The clock that its node gave to the executor. */
  executorClock: Clock | undefined
  readonly self: NodeId
  node: SchedNode | undefined
  /** True after a fatal error. The node's memory may be inconsistent, so checkers ignore it. */
  hasFailed = false
  /** When the failure of the state store was first observed. */
  failedSinceMs: number | undefined
  handlers: Readonly<Record<string, Handler>> | undefined
  api: Api | undefined
  private readonly sim: MachineContext
  private readonly machine: VirtualMachine
  /** For each open stream, the function that tells its worker that it has ended. */
  private readonly streamEnds = new Set<() => void>()
  private peers: VirtualPeers | undefined
  private readonly troublesBefore: number
  private isStopping = false

  constructor(sim: MachineContext, machine: VirtualMachine) {
    this.sim = sim
    this.machine = machine
    this.self = machine.id
    this.troublesBefore = machine.disk.troubles
  }

  schedule(delayMs: number, act: () => void): Timer {
    let isCancelled = false
    const timer = this.sim.queue.after(delayMs + (this.machine.cpu?.aheadMs ?? 0), () => {
      const fire = (): void => {
        if (!isCancelled) act()
      }
      this.machine.enter(this, fire, true)
    })
    return {
      cancel: () => {
        isCancelled = true
        timer.cancel()
      },
    }
  }

  enter(act: () => void): void {
    this.machine.enter(this, act)
  }

  delay(ms: number): Promise<void> {
    return new Promise((resolve) => this.schedule(ms, resolve))
  }

  die(): void {
    this.peers?.die()
    if (!this.machine.isOff) for (const end of this.streamEnds) end()
  }

  /** Serves a worker's stream, and calls `end` when it is over. */
  acceptStream(call: object, end: () => void): void {
    const serve = this.api?.streams['WorkerService/PollTasks']
    if (serve === undefined) return end()
    this.streamEnds.add(end)
    const finish = (): void => {
      this.streamEnds.delete(end)
      end()
    }
    serve(call as never, () => {}).then(finish, finish)
  }

  open(): void {
    const { sim, self } = this
    this.enter(() => {
      openNode({
        config: sim.configOf(self),
        environment: this.environment(),
        onEvent: (event) => this.handleNodeEvent(event),
      }).then(
        (node) => {
          this.node = node
          this.api = buildApiHandlers(node)
          this.handlers = this.api.unary
          this.machine.hasTakenPart = true
        },
        (error: unknown) => this.handleFailedStart(error),
      )
    })
  }

  /** Stops gracefully: the node hands over its leaderships, finishes its attempts and flushes. */
  async stop(): Promise<void> {
    if (this.node === undefined || this.isStopping) return
    this.isStopping = true
    this.sim.trace.say(this.machine.name, 'stops in good order')
    try {
      await this.node.finishAttempts()
      this.api?.gateway.stop(streamsGraceMs)
      await this.api?.gateway.waitForGrants()
      for (let ms = 0; ms < streamsGraceMs && this.streamEnds.size > 0; ms += 1) await this.delay(1)
      this.api?.gateway.close()
      await this.node.stop()
    } finally {
      // The process exits even if the graceful stop failed.
      if (this.machine.process === this) this.machine.end('killed')
    }
  }

  private environment(): NodeEnvironment {
    const { machine, sim } = this
    const { prng, disk, cpu } = machine
    const { backlog } = sim.plan
    const { idleConnectionsMax } = sim
    const clock = processClock(
      machine.clock,
      (delayMs, act) => this.schedule(delayMs, act),
      () => (cpu === undefined ? turnMsMin + prng.range(0, 50) / 1_000 : 0),
    )
    const random = (from: number, until: number): number => prng.range(from, until)
    return {
      clock,
      random,
      auditsFully: process.env['SCHEDD_SIM_AUDIT'] !== '0',
      ...(sim.location && { backups: sim.location.seenBy(this) }),
      ...(backlog && { backlogBudget: () => backlog }),
      ...(idleConnectionsMax !== undefined && { idleConnectionsMax: () => idleConnectionsMax }),
      readThreadCpuMs: () => cpu?.busyMs ?? 0,
      watchEventLoop: () => cpu?.watchUtilization() ?? (() => machine.utilization),
      openDirectory: async (request) => this.openDirectory(request),
      openState: async () => {
        const store = disk.openState(this)
        cpu?.chargeForRows(store)
        return store
      },
      openLog: async (directory) => {
        const log = await openWal({
          ...sim.plan.log,
          clock,
          directory: directory.wal,
          files: disk.filesFor(this, () => sim.endMarkerWriteBegins(machine)),
          newMark: () => random(1, 2 ** 32),
        })
        cpu?.chargeForLog(log)
        return sim.watchLog(machine, log)
      },
      measure: async () => ({
        diskFreeBytes: machine.isDiskFull ? 2 ** 20 : 2 ** 40,
        diskUsedBytes: 1,
      }),
      dataDisk: () => ({
        check: async () => ({ isFull: machine.isDiskFull, roomBytes: Infinity }),
        releaseReserveIfNeeded: async () => {},
      }),
      connectPeers: (options) => {
        this.peers = new VirtualPeers(sim.peers, this, options)
        return this.peers
      },
      readKeyFile: (path) => Buffer.from(path.padEnd(32).slice(0, 32)).toString('base64'),
      createExecutor: (config, executorClock, secrets) => {
        this.executorClock = executorClock
        if (typeof sim.executor === 'function') {
          const executor = sim.executor(executorClock, config.webhook)
          cpu?.chargeForResults(executor)
          return executor
        }
        return new VirtualExecutor({
          sim: sim.executor,
          clock: executorClock,
          node: this.self,
          concurrency: config.webhook.concurrency,
          draw: random,
          reportTokenOf: (attempt) => secrets.reportTokens.create(attempt) ?? '',
        })
      },
    }
  }

  private openDirectory(request: DataDirectoryRequest) {
    const { disk } = this.machine
    const isNew = !disk.wasUsed
    disk.wasUsed = true
    const { path, clusterId, nodeId, nowMs } = request
    const folders = {
      wal: `${path}/wal`,
      state: `${path}/state`,
      metadataCopyFile: `${path}/facts.json`,
    }
    return { path, clusterId, nodeId, ...folders, createdMs: nowMs, isNew, release: async () => {} }
  }

  private handleNodeEvent(event: NodeEvent): void {
    this.sim.onNodeEvent(this.machine, event)
    if (event.type === 'restart' || event.type === 'removed') {
      void this.stop().then(() => event.type === 'removed' || this.machine.startLater(0))
      return
    }
    if (event.type === 'warning' && [rebuildWarning, repairWarning].includes(event.message)) {
      const mismatch = `${this.machine.name}: ${JSON.stringify(event.fields)}`
      if (this.machine.mismatches === undefined) this.sim.violated(mismatch)
      else this.machine.mismatches.push(mismatch)
    }
    if (event.type !== 'fatal') return
    this.hasFailed = true
    if (!this.isExcused(event.error)) {
      this.sim.violated(`${this.machine.name} ended itself: ${formatError(event.error)}`)
    }
    this.sim.trace.say(this.machine.name, `ends itself: ${firstLine(event.error)}`)
    this.exitAndRestart()
  }

  private handleFailedStart(error: unknown): void {
    this.sim.trace.say(this.machine.name, `does not start: ${firstLine(error)}`)
    const { machine } = this
    if (!this.isExcused(error)) {
      this.sim.violated(`${machine.name} refuses to start: ${formatError(error)}`)
    }
    this.exitAndRestart()
  }

  /**
   * Kills and restarts the process in a later event, since the failed code is still on the stack.
   */
  private exitAndRestart(): void {
    this.sim.queue.after(0, () => {
      if (this.machine.process !== this) return
      this.machine.end('killed')
      this.machine.startLater(1_000)
    })
  }

  private isExcused(error: unknown): boolean {
    if (error instanceof AssertionFailure) return false
    const { disk } = this.machine
    if (disk.troubles > this.troublesBefore) return true
    // A node that finds injected damage is expected to exit and restart.
    const isDamage = error instanceof StateDamageError || error instanceof WalDamageError
    return isDamage && disk.damageCount > 0
  }
}

function formatError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}

function firstLine(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error)
  return text.slice(0, 160)
}
