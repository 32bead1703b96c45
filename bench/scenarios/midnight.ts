// Tasks and daily schedules fall due in one second, to slow receivers, while clients keep calling.
// Real ones were registered hours before. A restart stands in for that time: it empties the caches.

import { delivered } from '../delivered.ts'
import { type Figure, latencyFigures } from '../distribution.ts'
import type { Exactness } from '../id-bitmap.ts'
import { Lab, pause } from '../lab.ts'
import { watchLeadership } from '../leadership.ts'
import { Probe, restCaller } from '../probe.ts'
import { register } from '../registration.ts'
import {
  type ComparedScenario,
  faultsOf,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { type DueTask, runSuffix, type Subject } from '../subject.ts'

const countDefault = 200_000
const scheduleShare = 0.15
const hostCount = 8
const answerMs = 100
const probePace = { perSecond: 25, cancelEvery: 1 }
/** A scene of this share tells how long the registration takes, and another warms the code up. */
const sampleShare = 0.05
/** Beyond the estimated time of registration, restart and warm-up. */
const spareMs = 20_000
const quietBeforeMs = 3_000
const hourMs = 3_600_000
const drainMsFor = (count: number): number => 120_000 + count

export const midnight: ComparedScenario = {
  name: 'midnight',
  summary: 'tasks and schedules (15 %) due at once, to 8 receivers of 100 ms; 50 calls/s beside',
  columns: ['dispatch delay p99', 'first delivery after', 'drain', 'creation p99', 'cancel p99'],
  lessIsBetter: true,
  run,
}

interface Scene {
  readonly prefix: string
  /** Tasks and schedules together. */
  readonly count: number
  readonly dueMs: number
  readonly urls: readonly string[]
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const scene = await prepare(subject, options.tasks ?? countDefault)
  const probe = probeOf(subject, 'probe-')
  await pause(scene.dueMs - Date.now() - 1_000)
  const leadership = await watchLeadership(subject)
  const meter = await subject.startMeter()
  const probing = probe.run()
  await subject.sink.arrived(scene.count, drainMsFor(scene.count)).finally(() => probe.stop())
  const costs = await meter.lap()
  // What was put off is done now, and callers must not pay for that either.
  const later = probeOf(subject, 'later-')
  const probingLater = later.run()
  await pause(scene.count / 20)
  later.stop()
  await Promise.all([probing, probingLater])
  await subject.quiet(drainMsFor(scene.count))
  const costsAtRest = await meter.lap()
  meter.stop()
  const { stats, exactness } = await arrivalsOf(subject, scene)
  const { p50, p99, max } = stats.dispatchDelayMs
  const figures: Figure[] = [
    { name: 'drain', value: ((stats.count - 1) * 1_000) / stats.spanMs, unit: 'deliveries/s' },
    { name: 'first delivery after', value: stats.firstWallMs - scene.dueMs, unit: 'ms' },
    { name: 'dispatch delay p50', value: p50, unit: 'ms' },
    { name: 'dispatch delay p99', value: p99, unit: 'ms', bar: { atMost: 30_000 } },
    { name: 'dispatch delay max', value: max, unit: 'ms' },
    ...latencyFigures('creation', probe.ackMs),
    ...latencyFigures('cancel', probe.cancelMs),
    ...latencyFigures('calls afterwards', [...later.ackMs, ...later.cancelMs]),
    ...(await leadership()),
  ]
  if (subject instanceof Lab) {
    const value = subject.peakMemoryBytes() / 2 ** 20
    figures.push({ name: 'peak memory of a node', value, unit: 'MiB' })
  }
  const early = stats.early > 0 ? [`${stats.early} deliveries were early`] : []
  const faults = [...faultsOf(exactness), ...early, ...probe.errors, ...later.errors]
  return { figures, tasks: scene.count, costs, costsAtRest, exactness, faults }
}

function probeOf(subject: Subject, prefix: string): Probe {
  return new Probe(subject instanceof Lab ? restCaller(subject) : subject, prefix, probePace)
}

async function prepare(subject: Subject, count: number): Promise<Scene> {
  const urls = await subject.sink.slowHosts(hostCount, answerMs)
  const sceneIn = (ms: number, prefix: string, share: number): Scene => {
    const dueMs = Math.ceil((Date.now() + ms) / 1_000) * 1_000
    return { prefix, count: Math.ceil(count * share), dueMs, urls }
  }
  const beganMs = performance.now()
  await subject.restart()
  const restartMs = performance.now() - beganMs
  const coldMs = await registerScene(subject, sceneIn(hourMs, 'cold-', sampleShare))
  const sampleMs = await registerScene(subject, sceneIn(hourMs, 'sample-', sampleShare))
  const neededMs = sampleMs / sampleShare + 2 * (restartMs + coldMs)
  const scene = sceneIn(neededMs + spareMs, 'midnight-', 1)
  await registerScene(subject, scene)
  await subject.restart()

  const probe = probeOf(subject, 'warm-probe-')
  const probing = probe.run()
  try {
    const warmUp = sceneIn(coldMs + quietBeforeMs, 'warm-', sampleShare)
    await registerScene(subject, warmUp)
    await subject.sink.arrived(warmUp.count, scene.dueMs - Date.now())
  } finally {
    probe.stop()
    await probing
  }
  if (Date.now() > scene.dueMs - quietBeforeMs) {
    throw new Error('the scene was not ready before it was due: the machine has become slower')
  }
  await subject.sink.clear()
  return scene
}

function partsOf({ prefix, count }: Scene) {
  const schedules = Math.round(count * scheduleShare)
  return {
    schedules: { prefix: `${prefix}daily-`, count: schedules },
    tasks: { prefix: `${prefix}task-`, count: count - schedules },
  }
}

/** Returns how long it took. */
async function registerScene(subject: Subject, scene: Scene): Promise<number> {
  const spread = (tasks: readonly DueTask[], from: number): DueTask[] =>
    tasks.map((task, i) => ({ ...task, url: scene.urls[(from + i) % hostCount] }))
  const dueMs = (): number => scene.dueMs
  const parts = partsOf(scene)
  const schedules = await register({
    ...parts.schedules,
    dueMs,
    inFlight: 4,
    addMany: (some, from) => subject.addDaily(spread(some, from)).then(() => []),
  })
  const tasks = await register({
    ...parts.tasks,
    dueMs,
    perBatch: 500,
    inFlight: 4,
    addMany: (some, from) => subject.addMany(spread(some, from)),
  })
  if (tasks.errors.length > 0) throw new Error(`tasks were refused: ${tasks.errors.join('; ')}`)
  return schedules.elapsedMs + tasks.elapsedMs
}

async function arrivalsOf({ sink }: Subject, scene: Scene) {
  const parts = partsOf(scene)
  const suffixes = [runSuffix(scene.dueMs)]
  const { stats, exactness: tasks } = await delivered(sink, parts.tasks)
  const { exactness: runs } = await delivered(sink, { ...parts.schedules, suffixes })
  const exactness: Exactness = {
    expected: scene.count,
    lost: tasks.lost + runs.lost,
    duplicates: tasks.duplicates + runs.duplicates,
    // Every arrival is a stranger to one of the two at least.
    strangers: tasks.strangers + runs.strangers - stats.count,
    firstLost: [...tasks.firstLost, ...runs.firstLost],
  }
  return { stats, exactness }
}
