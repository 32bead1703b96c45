// Simulates a midnight peak. Tasks and daily schedules (together, a scene) fall due in the same
// second and go to slow receivers, while clients keep making calls. In production they would have
// been created hours earlier, so the nodes are restarted first to empty their caches.

import { bucketCalls } from '../call-timeline.ts'
import type { CostMeter, Costs } from '../cost-meter.ts'
import { checkDeliveries, type DueIds } from '../delivered.ts'
import { type Figure, latencyFigures, computePercentiles } from '../distribution.ts'
import type { Exactness } from '../id-bitmap.ts'
import { Lab, pause } from '../lab.ts'
import { watchLeadership } from '../leadership.ts'
import { awaitPostponedWork } from '../postponed-work.ts'
import { type Caller, listLatencies, Probe, restCaller } from '../probe.ts'
import { countConnections, describeHandshakes } from '../realistic/hosts.ts'
import { register } from '../registration.ts'
import {
  type ComparedScenario,
  describeFaults,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { SlowCalls } from '../slow-calls.ts'
import { runSuffix, type Subject } from '../subject.ts'

export const countDefault = 200_000
const scheduleShare = 0.15
/**
 * A node opens 64 connections to a receiver. With eight receivers, it could not send 200,000
 * webhooks in less than 39 s, however fast it is.
 */
export const hostCount = 16
export const answerMs = 100
export const probePace = { perSecond: 25, cancelEvery: 1 }
/**
 * The relative size of the small scenes that warm up the code and predict the registration time.
 */
const sampleShare = 0.05
/** A smaller sample would time round trips and not the rate, and the run would wait too long. */
const sampleCountMin = 5_000
/**
 * Added to the estimated time of registration, restart and warm-up. The nodes use what is left of
 * it to read ahead, as they do before a real midnight.
 */
const spareMsFor = (count: number): number => 12_000 + count / 10
/** Before the realistic midnight, nodes get all the time for which they look ahead. */
const lookAheadMs = 45_000
const smokeLeadMs = 8_000
const peerRestartMs = 2_000
const retryForMs = 60_000
const quietBeforeMs = 3_000
const hourMs = 3_600_000

export const midnight: ComparedScenario = {
  name: 'midnight',
  summary: 'tasks and schedules (15 %) due at once, to receivers of 100 ms; 50 calls/s beside',
  columns: ['dispatch delay p99', 'first delivery after', 'drain', 'creation p99', 'cancel p99'],
  lessIsBetter: true,
  run: async (subject, options) =>
    measureMidnight(subject, options, await prepare(subject, options)),
}

interface MidnightSetup {
  readonly prefix: string
  /** The total number of tasks and schedules. */
  readonly count: number
  readonly dueMs: number
  readonly urls: readonly string[]
  /** The nodes have other work all the time, so the run ends with the last delivery. */
  readonly neverRests?: boolean
  /** The connections that the customers' hosts had accepted before the senders restarted. */
  readonly connectionsBefore?: number | undefined
}

export async function measureMidnight(
  subject: Subject,
  options: ScenarioOptions,
  scene: MidnightSetup,
): Promise<ScenarioResult> {
  const readyBeforeMs = scene.dueMs - Date.now()
  console.log(`  midnight is ready, and due in ${Math.round(readyBeforeMs / 1_000)} s`)
  const slowCalls = new SlowCalls(subject instanceof Lab && !options.kill ? subject.pids : [])
  // A smoke run may share its machine, where the usual calls alone could overload a node.
  const pace = options.smoke ? { ...probePace, perSecond: 1 } : probePace
  const probe = new Probe(slowCalls.watch(chooseCaller(subject, options)), 'probe-', pace)
  await pause(Math.max(0, readyBeforeMs - 1_000))
  const leadership = options.kill ? undefined : await watchLeadership(subject)
  const meter = await subject.startMeter()
  const probing = probe.run()
  const timeoutMs = subject.sink.allowDrainMs(scene.count)
  let costs: Costs
  try {
    if (options.kill && subject instanceof Lab) costs = await drainWithKill(subject, scene, meter)
    else costs = await subject.sink.waitForArrivals(scene.count, timeoutMs).then(() => meter.lap())
    if (scene.neverRests !== true) await awaitPostponedWork(subject, probe, timeoutMs)
  } finally {
    probe.stop()
    await probing
  }
  const restMs = Date.now()
  const costsAtRest = options.kill ? costs : await meter.lap()
  meter.stop()
  await options.barrier.wait()
  const { stats, exactness } = await checkArrivals(subject, scene)
  const { p50, p99, max } = stats.dispatchDelayMs
  const peak = { fromMs: scene.dueMs, untilMs: stats.firstWallMs + stats.spanMs }
  const figures: Figure[] = [
    { name: 'drain', value: ((stats.count - 1) * 1_000) / stats.spanMs, unit: 'deliveries/s' },
    { name: 'first delivery after', value: stats.firstWallMs - scene.dueMs, unit: 'ms' },
    { name: 'dispatch delay p50', value: p50, unit: 'ms' },
    { name: 'dispatch delay p99', value: p99, unit: 'ms', bar: { atMost: 30_000 } },
    { name: 'dispatch delay max', value: max, unit: 'ms' },
    ...summariseCalls(probe, peak.untilMs),
    ...slowCalls.figures,
    { name: 'ready before the due time', value: readyBeforeMs, unit: 'ms' },
    { name: 'at rest after the last delivery', value: restMs - peak.untilMs, unit: 'ms' },
    { name: 'early', value: stats.early, unit: '' },
    ...((await leadership?.()) ?? []),
    ...(await describeHosts(subject, scene)),
  ]
  if (subject instanceof Lab) {
    const value = subject.peakMemoryBytes() / 2 ** 20
    figures.push({ name: 'peak memory of a node', value, unit: 'MiB' })
  }
  const early = stats.early > 0 ? [`${stats.early} deliveries were early`] : []
  const faults = [...describeFaults(exactness), ...early, ...probe.errors]
  const timeline = bucketCalls([...probe.creations, ...probe.cancellations], peak)
  const tasks = options.kill ? 0 : scene.count
  return { figures, timeline, tasks, costs, costsAtRest, exactness, faults }
}

async function describeHosts({ sink }: Subject, scene: MidnightSetup): Promise<Figure[]> {
  if (sink.customers === undefined) return []
  const { hostCount: all, sickCounts } = sink.customers
  const opened = (await countConnections()) - (scene.connectionsBefore ?? 0)
  return [
    { name: 'connections for each host', value: opened / (all - sickCounts.dead), unit: '' },
    { name: 'healthy tasks that lost an attempt', value: await sink.countRetried(), unit: '' },
    ...describeHandshakes(),
  ]
}

/** Returns the costs until the kill, since those of a dead process can no longer be read. */
async function drainWithKill(lab: Lab, scene: MidnightSetup, meter: CostMeter): Promise<Costs> {
  const untilMs = Date.now() + lab.sink.allowDrainMs(scene.count)
  await lab.sink.waitForArrivals(Math.ceil(scene.count / 2), untilMs - Date.now())
  const costs = await meter.lap()
  meter.stop()
  await lab.cluster.process(1).kill()
  if (lab.cluster.nodes.length === 1) await lab.cluster.start()
  // Attempts that were under way are repeated, so the number of arrivals alone does not tell
  // whether every task has come.
  let awaited = scene.count
  for (;;) {
    await lab.sink.waitForArrivals(awaited, untilMs - Date.now())
    const { stats, exactness } = await checkArrivals(lab, scene)
    if (exactness.lost === 0 || Date.now() >= untilMs) return costs
    awaited = stats.count + exactness.lost
  }
}

function summariseCalls({ creations, cancellations }: Probe, lastDeliveryMs: number): Figure[] {
  const kinds = { creation: creations, cancel: cancellations }
  const figures = Object.entries(kinds).flatMap(([kind, calls]) => {
    const during = listLatencies(calls.filter(({ atMs }) => atMs <= lastDeliveryMs))
    const after = listLatencies(calls.filter(({ atMs }) => atMs > lastDeliveryMs))
    return [
      ...latencyFigures(kind, listLatencies(calls)),
      { name: `${kind} p99 during the peak`, value: computePercentiles(during).p99, unit: 'ms' },
      { name: `${kind} p99 after the peak`, value: computePercentiles(after).p99, unit: 'ms' },
    ]
  })
  const all = [...creations, ...cancellations]
  const later = all.filter(({ atMs }) => atMs > lastDeliveryMs)
  const { p99, max } = computePercentiles(listLatencies(all))
  return [
    ...figures,
    { name: 'all calls p99', value: p99, unit: 'ms' },
    {
      name: 'all calls p99 after the peak',
      value: computePercentiles(listLatencies(later)).p99,
      unit: 'ms',
    },
    { name: 'longest call', value: max, unit: 'ms' },
  ]
}

function chooseCaller(subject: Subject, { kill }: ScenarioOptions): Caller {
  return subject instanceof Lab ? restCaller(subject, kill ? retryForMs : 0) : subject
}

async function prepare(subject: Subject, options: ScenarioOptions): Promise<MidnightSetup> {
  const { barrier, tasks: count = countDefault } = options
  const urls = await subject.sink.slowHosts(hostCount, answerMs)
  const { customers } = subject.sink
  const registerAndRestart = async (scene: MidnightSetup): Promise<MidnightSetup> => {
    await registerScene(subject, scene)
    const connectionsBefore = customers && (await countConnections())
    await subject.restart()
    // The tasks of sick hosts are retried for hours.
    return { ...scene, connectionsBefore, neverRests: customers !== undefined }
  }
  const planScene = async (inMs: number, prefix: string, share: number): Promise<MidnightSetup> => {
    const dueMs = await barrier.agreeOnMax(Math.ceil((Date.now() + inMs) / 1_000) * 1_000)
    return { prefix, count: Math.ceil(count * share), dueMs, urls }
  }
  if (options.smoke) return await registerAndRestart(await planScene(smokeLeadMs, 'midnight-', 1))
  const restartMs = subject instanceof Lab ? subject.startMs : peerRestartMs
  const coldMs = await registerScene(subject, await planScene(hourMs, 'cold-', sampleShare))
  const share = Math.max(sampleShare, Math.min(1, sampleCountMin / count))
  const sampleMs = await registerScene(subject, await planScene(hourMs, 'sample-', share))
  const neededMs = sampleMs / share + 2 * restartMs + (options.cold ? 0 : 2 * coldMs)
  const spareMs = spareMsFor(count) + (customers === undefined ? 0 : lookAheadMs)
  const scene = await registerAndRestart(await planScene(neededMs + spareMs, 'midnight-', 1))

  if (!options.cold) {
    const small = await planScene(coldMs + quietBeforeMs, 'warm-', sampleShare)
    await warmUp(subject, options, small, scene.dueMs)
  }
  if ((await barrier.agreeOnMax(Date.now())) > scene.dueMs - quietBeforeMs) {
    throw new Error('the scene was not ready before it was due: the machine has become slower')
  }
  await subject.sink.clear()
  return scene
}

/** Runs a small scene, so that the nodes have compiled their code. */
export async function warmUp(
  subject: Subject,
  options: ScenarioOptions,
  scene: MidnightSetup,
  untilMs: number,
): Promise<void> {
  const probe = new Probe(chooseCaller(subject, options), 'warm-probe-', probePace)
  const probing = probe.run()
  try {
    await registerScene(subject, scene)
    await subject.sink.waitForArrivals(scene.count, untilMs - Date.now())
  } finally {
    probe.stop()
    await probing
  }
}

export function splitScene({ prefix, count }: DueIds): Record<'schedules' | 'tasks', DueIds> {
  const schedules = Math.round(count * scheduleShare)
  return {
    schedules: { prefix: `${prefix}daily-`, count: schedules },
    tasks: { prefix: `${prefix}task-`, count: count - schedules },
  }
}

/** Creates a scene's schedules and tasks, and returns the elapsed milliseconds. */
async function registerScene(subject: Subject, scene: MidnightSetup): Promise<number> {
  const dueMs = (): number => scene.dueMs
  const parts = splitScene(scene)
  const schedules = await register({
    ...parts.schedules,
    dueMs,
    perBatch: 500,
    inFlight: 4,
    addMany: (some) => subject.addDaily(subject.sink.spread(some, scene.urls)).then(() => []),
  })
  const tasks = await register({
    ...parts.tasks,
    dueMs,
    perBatch: 500,
    inFlight: 4,
    addMany: (some) => subject.addMany(subject.sink.spread(some, scene.urls)),
  })
  if (tasks.errors.length > 0) throw new Error(`tasks were refused: ${tasks.errors.join('; ')}`)
  return schedules.elapsedMs + tasks.elapsedMs
}

export async function checkArrivals({ sink }: Subject, scene: MidnightSetup) {
  const parts = splitScene(scene)
  const suffixes = [runSuffix(scene.dueMs)]
  const { stats, exactness: tasks } = await checkDeliveries(sink, parts.tasks)
  const { exactness: runs } = await checkDeliveries(sink, { ...parts.schedules, suffixes })
  const exactness: Exactness = {
    expected: scene.count,
    lost: tasks.lost + runs.lost,
    duplicates: tasks.duplicates + runs.duplicates,
    // The check of tasks counts each schedule run as unknown, and vice versa, so subtract one per
    // arrival.
    strangers: tasks.strangers + runs.strangers - stats.count,
    firstLost: [...tasks.firstLost, ...runs.firstLost],
  }
  return { stats, exactness }
}
