// Runs one chaos scenario. Clients work while faults are injected. Then all faults are healed, and
// all acknowledged work must finish. Finally the nodes are stopped, and judge.ts checks the state
// on their disks.

import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createPrng } from '#base/prng'
import { clockErrorMaxMs } from '#engine/leader/clock-quorum'
import { SchedulerClient, type TaskState } from '#sdk'
import { within } from '#test-cluster/rig/cluster-fixture'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'
import { LeaseChecker } from '#test-cluster/sim/checkers/leases'
import { History } from '#test-cluster/sim/history'
import { workKinds } from '#test-cluster/sim/plan-work'
import { Workers } from '#test-cluster/sim/workload/workers'
import { readStoredShards } from '#test-cluster/rig/stored-state'
import { Clients } from './clients.ts'
import { deriveExecutorFaults, type FaultSpan } from './executor-faults.ts'
import { listMissingActivity } from './findings.ts'
import { type Evidence, judge, type StoredNode, type Verdict } from './judge.ts'
import { play } from './nemesis.ts'
import type { NetworkParts } from './network.ts'
import { build } from './programs.ts'
import { Recorder } from './recorder.ts'
import { Rig, sessionTtlMs, shardCount } from './rig.ts'
import { needsNetwork, type Scenario, type Step } from './scenario.ts'
import { Target } from './target.ts'
import { waitUntil } from './wait-until.ts'
import { Watch } from './watch.ts'

export interface RunOptions {
  readonly scenario: Scenario
  readonly seed: number
  /** The folder for the nodes' data and the history. */
  readonly directory: string
  readonly network: NetworkParts | undefined
  /** The folder of another version of schedd, for scenarios that begin with it. */
  readonly old?: string | undefined
  /** The exclusive upper bound on the size of a batch of new tasks. It controls the load. */
  readonly batchMax: number
  readonly onSay?: (line: string) => void
}

export interface RunResult {
  readonly scenario: Scenario
  readonly seed: number
  readonly recorder: Recorder
  readonly history: History
  readonly target: Target
  readonly violations: readonly string[]
  readonly stateHashesCompared: number
  readonly healedMs: number
  /** The time from healing the faults until all work had finished. */
  readonly settledMs: number
}

/** After the faults are healed, all work must finish within this time. */
const settleMsMax = 120_000
/** Schedules keep running, so occurrences this recent may still be unfinished. */
const freshMs = 6_000
const openStates: readonly TaskState[] = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING']
/** This timeout allows for a busy machine. */
const startMsMax = 150_000
/** This exceeds the clock offset of every scenario. */
const farOffMs = 12_000_000
const fullLoad = { clients: 24, thinkMs: 50, schedules: 4, workers: 3, watchEveryMs: 500 }
const lightLoad = { clients: 5, thinkMs: 500, schedules: 1, workers: 2, watchEveryMs: 2_000 }

export async function runScenario(options: RunOptions): Promise<RunResult> {
  const { scenario, seed, directory, network } = options
  mkdirSync(directory, { recursive: true })
  const recorder = new Recorder(join(directory, 'history.jsonl'))
  recorder.onSay = options.onSay ?? (() => {})
  const prng = createPrng(seed)
  const steps = scenario.steps(prng)
  if (network === undefined && steps.some(({ fault }) => needsNetwork.has(fault.type))) {
    throw new MissingTool('namespaces', 'links can be cut only in a network of their own')
  }
  const machineLibrary = join(directory, 'machine.so')
  await build(join(import.meta.dirname, 'machine.c'), machineLibrary, ['-shared', '-fPIC'])
  const mayLosePower = steps.some(({ fault }) => fault.type === 'power')
  const rig = await Rig.open({
    scenario,
    prng,
    recorder,
    directory,
    network,
    machineLibrary,
    mayLosePower,
    old: options.old,
  })
  const manners = scenario.manners ?? ['answers']
  const target = new Target({ host: rig.ownAddress, prng: createPrng(seed + 1), manners, recorder })
  try {
    await target.open()
    await within(startMsMax, 'the start of the cluster', rig.cluster.start())
    return await new Run(options, { recorder, rig, target, steps }).execute()
  } finally {
    await rig.close()
    await target.close()
    await recorder.close()
  }
}

class Run {
  private readonly options: RunOptions
  private readonly recorder: Recorder
  private readonly rig: Rig
  private readonly target: Target
  private readonly history = new History()
  private readonly violations: string[] = []
  private readonly clients: Clients
  private readonly watch: Watch
  private readonly workers: Workers
  private readonly steps: readonly Step[]
  /** The restarts by `settle`, which may cut attempts short like any other restart. */
  private readonly finalStops: FaultSpan[] = []
  private stored: readonly StoredNode[] = []
  private states: ReadonlyMap<string, string> = new Map()

  constructor(
    options: RunOptions,
    parts: {
      readonly recorder: Recorder
      readonly rig: Rig
      readonly target: Target
      readonly steps: readonly Step[]
    },
  ) {
    this.steps = parts.steps
    this.options = options
    this.recorder = parts.recorder
    this.rig = parts.rig
    this.target = parts.target
    const { history, rig, recorder } = this
    const violated = (what: string): void => this.violated(what)
    rig.reportViolation = violated
    const work = {
      weights: workKinds.map((kind) => [kind, weightOf(kind, options.batchMax)] as const),
      attempts: [30, 30, 1],
      callbacksOneIn: 5,
      tasksMax: options.batchMax * 2_000,
      batchMax: options.batchMax,
    }
    const { workers, watchEveryMs, ...pace } = options.scenario.isLight ? lightLoad : fullLoad
    const plan = { ...pace, seed: options.seed, work }
    const targetUrl = this.target.url
    this.clients = new Clients({ rig, history, recorder, plan, targetUrl, violated })
    this.watch = new Watch(rig, watchEveryMs, violated)
    const recordOf = (key: string) =>
      this.stored
        .flatMap(({ shards }) => [...shards.values()])
        .find((s) => s.records.has(key))
        ?.records.get(key)
    this.workers = new Workers(
      this.clients.api(0),
      {
        leases: new LeaseChecker(violated),
        recordOf,
        stateOf: (key) => this.states.get(key),
        aheadMsMax: () => recorder.aheadMs() + computeSharedClockLeadMs(parts.steps),
      },
      workers,
    )
  }

  private violated(what: string): void {
    this.recorder.say('checker', `VIOLATION ${what}`)
    this.violations.push(what)
  }

  async execute(): Promise<RunResult> {
    const { recorder, rig, target, watch, steps, history, violations } = this
    const { scenario, seed } = this.options
    recorder.beganMs = recorder.nowMs()
    const watching = watch.run()
    let isHealed = false
    const isOver = (): boolean => isHealed
    let isAllDone = false
    const calling = this.clients.run(isOver)
    const working = this.workers.run(isOver, () => isAllDone)
    const isInTurn = scenario.isInTurn === true
    await Promise.all([play(rig, { steps, isInTurn }), delay(scenario.seconds * 1_000)])
    await waitUntil(() => {
      const stateHashesCompared = watch.replicas.compared
      return listMissingActivity({ recorder, history, stateHashesCompared }).length === 0
    })
    isHealed = true
    const healedMs = recorder.nowMs()
    recorder.say('run', 'everything is healed; what is under way comes to its end')
    target.isHealed = true
    const polling = this.pollStates(healedMs + settleMsMax)
    await within(settleMsMax, 'the end of the clients', calling)
    await polling
    isAllDone = true
    await within(settleMsMax, 'the end of the workers', working)
    watch.stop()
    this.clients.close()
    await watching
    await this.settle(healedMs + settleMsMax)
    this.workers.judge(deriveExecutorFaults(recorder.faults, rig.ids))
    const settledMs = recorder.nowMs() - healedMs
    const stateHashesCompared = watch.replicas.compared
    return {
      scenario,
      seed,
      recorder,
      history,
      target,
      violations,
      stateHashesCompared,
      healedMs,
      settledMs,
    }
  }

  /** Polls until all tasks have ended, except for the most recent runs of schedules. */
  private async pollStates(givenUpMs: number): Promise<void> {
    const { recorder, rig } = this
    const client = new SchedulerClient({ endpoints: rig.cluster.endpoints, deadlineMs: 10_000 })
    try {
      while (recorder.nowMs() < givenUpMs) {
        // Nodes that have just come back may not answer yet.
        const seen = await readTaskStates(client).catch(() => undefined)
        if (seen !== undefined) this.states = seen.states
        if (seen?.open === 0 && this.workers.describeUnfinished() === '') return
        await delay(1_000)
      }
    } finally {
      client.close()
    }
  }

  /**
   * Stops the nodes and checks their disks. If work is unfinished, restarts them and tries again.
   */
  private async settle(givenUpMs: number): Promise<void> {
    const { recorder, rig } = this
    for (;;) {
      const stoppedMs = recorder.nowMs()
      const { processes } = rig.cluster
      const codes = await Promise.all(processes.map((process) => process.stop()))
      if (codes.some((code) => code !== 0)) this.violated(`nodes ended with ${codes.join(', ')}`)
      this.finalStops.push({
        type: 'restart',
        nodes: rig.ids,
        fromMs: stoppedMs,
        untilMs: recorder.nowMs(),
      })
      this.stored = await this.readStored()
      const verdict = this.judge(Math.floor((stoppedMs - freshMs) / 1_000) * 1_000)
      if (verdict.open === '' || recorder.nowMs() > givenUpMs) {
        if (verdict.open !== '') this.violated(`not over in time: ${verdict.open}`)
        for (const violation of verdict.violations) this.violated(violation)
        return
      }
      recorder.say('run', `not over yet: ${verdict.open}`)
      await within(startMsMax, 'the start of the cluster', rig.cluster.start())
      // Schedules fell behind while the nodes were stopped: the slower the machine, the further.
      await delay(freshMs)
      await this.pollStates(givenUpMs)
    }
  }

  private async readStored(): Promise<StoredNode[]> {
    return await Promise.all(
      this.rig.cluster.processes.map(async ({ id, directory }) => {
        const shards = await readStoredShards(join(directory, 'data', 'state'), shardCount)
        return { node: id, shards }
      }),
    )
  }

  private judge(untilMs: number): Verdict {
    const { recorder, history, stored, target, watch } = this
    const { scenario } = this.options
    const isCalm = recorder.faults.length === 0 && scenario.manners === undefined
    const evidence: Evidence = {
      history,
      stored,
      untilMs,
      isCalm,
      arrivals: target.arrivals,
      answeredMs: target.answeredMs,
      executorFaults: deriveExecutorFaults([...recorder.faults, ...this.finalStops], this.rig.ids),
      sessionTtlMs,
      beganMs: Math.floor(recorder.beganMs / 1_000) * 1_000,
      slackMs: computeClockSlackMs(this.steps),
      aheadMs: recorder.aheadMs() + computeSharedClockLeadMs(this.steps),
      holdLagMs: isCalm ? 1_000 : 20_000,
      notYetMs: (shard, index) => watch.times.notYetMs(shard as never, index),
      mayBeHeldUp: (node, fromMs, until) =>
        recorder.faults.some(
          (fault) =>
            fault.type !== 'clock' &&
            fault.nodes.includes(node) &&
            fault.fromMs <= until &&
            fault.untilMs + 100 >= fromMs,
        ),
    }
    return judge(evidence)
  }
}

/** Lists the state of each task, and counts the unfinished ones other than recent schedule runs. */
async function readTaskStates(
  client: SchedulerClient,
): Promise<{ readonly states: ReadonlyMap<string, TaskState>; readonly open: number }> {
  const states = new Map<string, TaskState>()
  let open = 0
  // Use a stricter limit than the final check, so that buffered runs catch up before the stop.
  const freshSince = new Date(Date.now() - freshMs / 2).toISOString().replaceAll(/[-:]/g, '')
  for await (const { taskId, state } of client.tasks({ pageSize: 1_000 })) {
    states.set(`default/${taskId}`, state)
    // A run's id has the time of its occurrence, which for a buffered run is long before it is due.
    const isFresh = (/@(\d{8}T[\d.]+Z)/.exec(taskId)?.[1] ?? '') > freshSince
    if (openStates.includes(state) && !isFresh) open += 1
  }
  return { states, open }
}

/** Returns the maximum error of the time that a node assigns to a call. */
function computeClockSlackMs(steps: readonly Step[]): number {
  const types = new Set(steps.map(({ fault }) => fault.type))
  if (!types.has('clock')) return 50
  // A node stays close to the majority's time as long as it can reach the majority (CLOCK-3).
  const isKept = [...types].every((type) => type === 'clock' || type === 'slowDisk')
  return isKept ? 2 * clockErrorMaxMs : farOffMs
}

/** Returns how far all clocks may be ahead together, which the cluster cannot detect. */
function computeSharedClockLeadMs(steps: readonly Step[]): number {
  const ahead = steps.map(({ fault, lastsMs }) =>
    fault.type === 'clock' && fault.who === 'all'
      ? (fault.aheadMs ?? 0) + (lastsMs * (fault.ratePpm ?? 0)) / 1_000_000
      : 0,
  )
  return Math.max(0, ...ahead)
}

/** Returns how often a kind of call is made. Creations dominate, since other calls need tasks. */
function weightOf(kind: string, batchMax: number): number {
  if (kind === 'create') return 12
  if (kind === 'batchCreate') return batchMax < loadFrom ? 4 : 12
  return kind === 'read' ? 4 : 1
}

/** From this batch size on, a run is meant to be heavy, and creates batches more often. */
const loadFrom = 50
