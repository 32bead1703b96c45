// Runs the simulation of one seed in two phases. In the safety phase, clients work while faults are
// injected. Then all faults are healed, and all acknowledged work must finish within a time limit.

import { startWatchdog } from '#engine/node/process/watchdog'
import type { TaskRecord } from '#machine'
import { checkEndings, checkRecord, endStates } from './checkers/endings.ts'
import { checkRepeats } from './checkers/repeats.ts'
import { jumpMsMax } from './fault-injector.ts'
import { type TaskStory, wasAsked } from './history.ts'
import { epochMs } from './machine-clock.ts'
import { drawPlan, type SimulationPlan } from './plan.ts'
import { isRebuilt } from './rebuilt.ts'
import { nameOfRun } from './schedule-story.ts'
import { callSlackMs, Simulation } from './simulation.ts'
import { SpinGuard } from './spin-guard.ts'
import { setTrap } from './trap.ts'
import type { VirtualLocation } from './virtual-location.ts'

/** After the faults are healed, all work must finish within this much virtual time. */
const settleMsMax = 120_000
const lookEveryMs = 250
/** Schedules keep running, so occurrences this recent may still be unfinished. */
const freshMs = 6_000

export interface RunResult {
  readonly seed: number
  readonly plan: SimulationPlan
  readonly violations: readonly string[]
  readonly traceHash: string
  /** The last lines of what happened. */
  readonly tail: readonly string[]
  /** The time from healing the faults until all work had finished. */
  readonly settledMs: number
  readonly virtualMs: number
  readonly realMs: number
  readonly events: number
  readonly counts: Readonly<Record<string, number>>
}

export interface RunOptions {
  readonly onLine?: (line: string) => void
  readonly tailLines?: number
  /** Replaces parts of the seed's plan. */
  readonly plan?: Partial<SimulationPlan>
  /** The backup location. Without one, the cluster makes no backups. */
  readonly location?: VirtualLocation
  /** Gets the simulation before anything has started. */
  readonly onBegin?: (sim: Simulation) => void
  /** Gets the simulation as it is in the end. */
  readonly onEnd?: (sim: Simulation) => void
}

/** Only the node's watchdog can end a loop that awaits nothing. One serves the whole process. */
let isWatched = false

const realSoon = setImmediate
const realNow = performance.now.bind(performance)

export async function runSeed(seed: number, options: RunOptions = {}): Promise<RunResult> {
  if (!isWatched) startWatchdog({ stuckAfterMs: 60_000 }, console.error)
  isWatched = true
  const sim = new Simulation({ ...drawPlan(seed), ...options.plan }, options.location)
  options.onBegin?.(sim)
  sim.trace.onLine = options.onLine
  const beganMs = realNow()
  const takeAway = setTrap((what) => sim.violated(what))
  const onRejection = (error: unknown): void => {
    sim.violated(`a promise was rejected and nobody listened: ${formatError(error)}`)
  }
  process.on('unhandledRejection', onRejection)
  try {
    await runPhases(sim)
  } finally {
    takeAway()
    process.off('unhandledRejection', onRejection)
  }
  options.onEnd?.(sim)
  return {
    seed,
    plan: sim.plan,
    violations: sim.violations,
    traceHash: sim.trace.hash,
    tail: sim.trace.tail(options.tailLines ?? 60),
    settledMs: sim.settledMs,
    virtualMs: sim.queue.nowMs,
    realMs: realNow() - beganMs,
    events: sim.queue.count,
    counts: collectCounts(sim),
  }
}

async function runPhases(sim: Simulation): Promise<void> {
  const { plan, queue, machines, injector } = sim
  for (const machine of machines) queue.after(machine.prng.range(0, 200), () => machine.start())
  if (!plan.bootsUnderFaults) {
    await runEvents(sim, () => isReady(sim) || queue.nowMs > settleMsMax)
    if (!isReady(sim)) sim.violated(`no cluster came up in ${settleMsMax / 1_000} s`)
  }
  injector.begin()
  sim.watchLeaders()
  sim.executorFaults.watch()
  const untilMs = queue.nowMs + plan.safetyMs
  const isOver = (): boolean => queue.nowMs >= untilMs + injector.stalls.totalMs
  for (const client of sim.clients) {
    client.run(isOver).catch((error: unknown) => sim.violated(`client: ${formatError(error)}`))
  }
  sim.workers.run(isOver).catch((error: unknown) => {
    sim.violated(`workers: ${formatError(error)}`)
  })
  sim.extra?.run(isOver).catch((error: unknown) => sim.violated(`extra: ${formatError(error)}`))
  if (plan.hasPeaks) {
    sim.peaks.run(isOver).catch((error: unknown) => sim.violated(`peaks: ${formatError(error)}`))
  }
  await runEvents(sim, isOver)
  injector.end()
  sim.receivers.isHealed = true
  const healedMs = queue.nowMs
  const givenUpMs = healedMs + settleMsMax
  let open = 'the clients'
  let lookedMs = queue.nowMs
  await runEvents(sim, () => {
    if (queue.nowMs < lookedMs + lookEveryMs) return false
    lookedMs = queue.nowMs
    open = describeUnsettled(sim)
    return open === '' || queue.nowMs > givenUpMs
  })
  sim.settledMs = queue.nowMs - healedMs
  if (sim.violations.length > 0) return
  if (open !== '') sim.violated(`not settled ${settleMsMax / 1_000} s after the heal: ${open}`)
  else judge(sim)
}

/** The part of a simulation that the event loop needs. */
export type Steppable = Pick<Simulation, 'observe' | 'violations' | 'violated'> & {
  readonly queue: Pick<Simulation['queue'], 'step' | 'spinStack'>
}

/**
 * Runs events one at a time, and lets all promise callbacks run before the next event. A loop that
 * spins is a violation.
 */
export function runEvents(sim: Steppable, isOver: () => boolean): Promise<void> {
  const guard = new SpinGuard((what) => sim.violated(what))
  return new Promise<void>((resolve) => {
    const turn = (): void => {
      guard.beginTurn()
      const { spinStack } = sim.queue
      if (spinStack !== undefined) sim.violated(`a loop spins without waiting: ${spinStack}`)
      try {
        sim.observe()
        if (sim.violations.length > 0 || isOver() || !sim.queue.step()) resolve()
        else realSoon(turn)
      } catch (error) {
        sim.violated(`the simulation itself broke: ${formatError(error)}`)
        resolve()
      }
    }
    turn()
  }).finally(() => guard.close())
}

function isReady(sim: Simulation): boolean {
  return sim.machines.every(({ process }) => process?.node?.isReady === true)
}

/** Describes something that has not finished or converged yet, or returns '' if all has. */
function describeUnsettled(sim: Simulation): string {
  if (sim.clients.some((client) => !client.isDone)) return 'a client is not done'
  for (const { name, process } of sim.machines) {
    if (process?.node?.isReady !== true) return `${name} is not ready`
  }
  for (const machine of sim.machines) {
    if (!isRebuilt(machine, sim.machines)) return `${machine.name} is not rebuilt`
    if (serializeTopology(machine) !== serializeTopology(sim.machines[0])) {
      return `${machine.name} has another directory`
    }
  }
  for (let shard = 1; shard <= sim.plan.shards; shard += 1) {
    const open = describeUnsettledShard(sim, shard)
    if (open !== '') return `shard ${shard}: ${open}`
  }
  const open =
    describeUnfinishedTask(sim) ||
    describeUnfinishedOccurrence(sim) ||
    sim.workers.describeUnfinished()
  return open || (sim.extra?.tasks.describeUnfinished() ?? '')
}

function describeUnfinishedTask(sim: Simulation): string {
  for (const story of sim.history.tasks.values()) {
    const record = sim.recordOf(story.key)
    const isMade = story.writes[0]?.outcome === 'done'
    if (record === undefined) {
      if (isMade && !wasAsked(story, ['delete'])) return `${story.key} is gone`
      continue
    }
    if (waitsForWrongClock(sim, story, record)) continue
    if (!endStates.includes(record.state)) return `${story.key} is ${record.state}`
    const untold = sim.callbacks.describeUnfinished(story, record)
    if (untold !== '') return untold
  }
  return ''
}

/**
 * Returns true if a task is pending only because of a clock fault. A node that knows no majority's
 * time uses its own clock (CLOCK-3). If that clock was ahead, a task for "now" was scheduled
 * minutes later. This excuses at most the largest clock jump, counted from the client's last write.
 */
function waitsForWrongClock(sim: Simulation, story: TaskStory, record: TaskRecord): boolean {
  const { plan, queue } = sim
  if (!plan.faults.includes('clockJump') || record.state !== 'PENDING') return false
  const askedMs = Math.max(...story.writes.map((write) => Math.min(write.answeredMs, queue.nowMs)))
  const isLate = record.nextAttemptAtMs > epochMs + queue.nowMs + freshMs
  return isLate && record.nextAttemptAtMs <= epochMs + askedMs + jumpMsMax
}

function serializeTopology(machine: Simulation['machines'][number] | undefined): string {
  return JSON.stringify(machine?.process?.node?.topology)
}

/** Describes an unfinished occurrence, ignoring the most recent ones. */
function describeUnfinishedOccurrence(sim: Simulation): string {
  const untilMs = sim.queue.nowMs - freshMs
  for (const story of sim.history.schedules.values()) {
    const open = sim.occurrences.describeUnfinished(story, untilMs)
    if (open !== '') return open
  }
  return ''
}

function describeUnsettledShard(sim: Simulation, shard: number): string {
  let stateHash = ''
  let led = 0
  let count = 0
  for (const machine of sim.machines) {
    const { name, process } = machine
    for (const [group, { local }] of process?.node?.shards.shards ?? []) {
      if (group !== shard) continue
      if (local.handle.isLeader) led += 1
      count += 1
      const { appliedIndex, stateHashHigh, stateHashLow } = local.replica.machine.meta()
      const mine = `${appliedIndex} ${stateHashHigh} ${stateHashLow}`
      if (stateHash !== '' && stateHash !== mine)
        return `${name} is at ${mine}, another at ${stateHash}`
      stateHash = mine
    }
  }
  if (led !== 1) return `${led} leaders`
  const { placement = [] } = sim.machines[0]?.process?.node?.topology ?? {}
  return count === placement[shard - 1]?.length ? '' : `${count} replicas`
}

function judge(sim: Simulation): void {
  const { history, deliveries, plan, queue } = sim
  const isCalm = plan.faults.length === 0 && plan.manners.every((manner) => manner === 'answers')
  const ending = {
    history,
    isCalm,
    slackMs: callSlackMs(plan),
    arrivalsOf: (key: string) => deliveries.byTask.get(key) ?? [],
    recordOf: (key: string) => sim.recordOf(key),
  }
  const violated = (what: string): void => sim.violated(what)
  checkEndings(ending, violated)
  const repeats = {
    successes: sim.receivers.listSuccesses(),
    arrivals: sim.receivers.arrivals,
    recordOf: ending.recordOf,
    faults: sim.executorFaults,
    sessionTtlMs: plan.timing.sessionTtlMs,
    saw: (what: string) => history.saw(what),
  }
  checkRepeats(repeats, violated)
  sim.workers.judge(sim.executorFaults)
  sim.extra?.judge()
  const untilMs = queue.nowMs - freshMs
  for (const story of history.schedules.values()) {
    sim.occurrences.judge(story, untilMs)
    const fromMs = Math.floor((story.definitions[0]?.invokedMs ?? 0) / 1_000) * 1_000
    for (let ms = fromMs; ms <= untilMs; ms += 1_000) {
      const record = sim.recordOf(nameOfRun(story.key, ms))
      if (record !== undefined) checkRecord(ending, record, violated)
    }
  }
  for (const machine of sim.machines) {
    for (const { local } of machine.process?.node?.shards.shards.values() ?? []) {
      local.replica.due.checkInvariants()
    }
  }
}

function collectCounts(sim: Simulation): Record<string, number> {
  const { history, receivers, injector, network, readings, replicas } = sim
  const named = (prefix: string, counts: ReadonlyMap<string, number>): Record<string, number> =>
    Object.fromEntries([...counts].map(([name, count]) => [`${prefix} ${name}`, count]))
  return {
    tasks: history.tasks.size,
    acknowledged: history.acknowledged().length,
    calls: history.calls,
    unknown: history.unknownCalls,
    arrivals: receivers.arrivals.length,
    readings: readings.count,
    faults: injector.faultCount,
    bootUnderFaults: sim.plan.bootsUnderFaults ? 1 : 0,
    unprovable: sim.unprovable,
    stumbles: sim.machines.reduce((sum, { stumbleCount }) => sum + stumbleCount, 0),
    membersLost: sim.raftLog.lostCount,
    starts: sim.machines.reduce((sum, { startCount }) => sum + startCount, 0),
    takenFromOthers: takenFromOthers(sim),
    messages: network.sentCount,
    lost: network.lostCount,
    stateHashesCompared: replicas.compared,
    elections: sim.elections,
    leadersMissed: sim.leaders.gapCount,
    retries: receivers.arrivals.filter(({ attempt }) => attempt > 1).length,
    diskTroubles: sim.machines.reduce((sum, { disk }) => sum + disk.troubles, 0),
    ...named('snapshots', new Map(Object.entries(sim.snapshots))),
    ...named('fault', injector.effectiveFaults),
    ...named('call', history.done),
    ...named('saw', history.looked),
    ...named('refusal', history.refusals),
    callbacks: sim.callbacks.count,
    ...attemptCounts(sim),
  }
}

/**
 * Counts the attempts that the running processes have taken from other leaders by work stealing.
 */
function takenFromOthers(sim: Simulation): number {
  const takers = sim.machines.map(({ process }) => process?.node?.shards.stealer)
  return takers.reduce((sum, taker) => sum + (taker?.takenCount ?? 0), 0)
}

/** Counts the recorded attempts by outcome. */
function attemptCounts(sim: Simulation): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const { key } of sim.history.tasks.values()) {
    for (const { outcome } of sim.recordOf(key)?.attempts ?? []) {
      const name = `attempt ${outcome}`
      counts[name] = (counts[name] ?? 0) + 1
    }
  }
  return counts
}

function formatError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
