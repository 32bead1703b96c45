// The everyday scenes are what someone who evaluates a job queue measures first: one caller in a
// loop, and one worker with a backlog. Every job of a scene must run exactly once.

import type { Costs } from '../cost-meter.ts'
import { IdBitmap } from '../id-bitmap.ts'
import { pause } from '../lab.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { countDelayedSyncs } from '../slow-fsync.ts'
import type { Call, JobQueue, JobSystem, Language } from './job-queue.ts'
import { wrapLab } from './systems.ts'

export interface Scene {
  readonly name: string
  readonly language: Language
  readonly load: Call | 'backlog'
  /** With the load `enqueue`, the worker starts after the measurement, only to check the jobs. */
  readonly slots: number
}

type SceneOptions = Pick<ScenarioOptions, 'smoke' | 'tasks'>

const tenSlots: Scene = { name: 'backlog-10', language: 'Node', load: 'backlog', slots: 10 }

export const scenes: readonly Scene[] = [
  { name: 'enqueue', language: 'Node', load: 'enqueue', slots: 100 },
  { name: 'result', language: 'Node', load: 'result', slots: 10 },
  { name: 'backlog-1', language: 'Node', load: 'backlog', slots: 1 },
  tenSlots,
  { name: 'backlog-100', language: 'Node', load: 'backlog', slots: 100 },
  { name: 'processes-1', language: 'Node in processes', load: 'backlog', slots: 1 },
  { name: 'processes-4', language: 'Node in processes', load: 'backlog', slots: 4 },
  { name: 'python-enqueue', language: 'Python', load: 'enqueue', slots: 4 },
  { name: 'python-backlog', language: 'Python', load: 'backlog', slots: 4 },
  { name: 'python-result', language: 'Python', load: 'result', slots: 4 },
]

const systemWarmUpMs = 5_000
const fullTimes = { warmUpMs: 2_000, measureMs: 3_000 }
const smokeTimes = { warmUpMs: 0, measureMs: 100 }
const smokeJobs = 20
const stallMsMax = 60_000

/** The scenes as ordinary scenarios, which can be profiled or compared with another version. */
export const sceneScenarios: readonly Scenario[] = scenes.map((scene) => ({
  name: scene.name,
  summary: describeScene(scene),
  isLong: true,
  async run(lab, options) {
    const system = wrapLab(lab)
    await warmUpSystem(system, options)
    return await runScene(system, scene, options)
  },
}))

function describeScene({ language, load, slots }: Scene): string {
  const loads = {
    enqueue: 'enqueue in a loop',
    result: 'enqueue, and await the result',
    backlog: `a backlog, ${slots} at a time`,
  }
  return `${language}: ${loads[load]}`
}

export async function warmUpSystem(system: JobSystem, { smoke }: SceneOptions): Promise<void> {
  if (!smoke) await warmUpBacklog(system, tenSlots, systemWarmUpMs)
}

/** Warms a scene up and measures it. The first figure of the result is the rate. */
export async function runScene(
  system: JobSystem,
  scene: Scene,
  { smoke, tasks }: SceneOptions,
): Promise<ScenarioResult> {
  const { warmUpMs, measureMs } = smoke ? smokeTimes : fullTimes
  const { load, slots } = scene
  if (load === 'backlog') {
    if (smoke) return await drainBacklog(system, scene, tasks ?? smokeJobs)
    const perMs = await warmUpBacklog(system, scene, warmUpMs)
    return await drainBacklog(system, scene, tasks ?? Math.ceil(perMs * measureMs))
  }
  // An earlier backlog had many times as many jobs, so what is left of it would outweigh a loop.
  if (!smoke) await system.quiet()
  return await runChecked(system, scene, async (queue) => {
    const loop = (durationMs: number) => rejectIfStalled(queue.loop(load, durationMs))
    if (load === 'result') await queue.startWorker(slots)
    // The first call waits for processes to start, which must not use up the warm-up.
    const warmUpCount = (await loop(0)) + (await loop(warmUpMs))
    const phase = await measurePhase(system, () => loop(measureMs))
    if (load === 'enqueue') await queue.startWorker(slots)
    await waitForRuns(queue, warmUpCount + phase.count)
    return { ...phase, warmUpCount }
  })
}

/** Works on backlogs for about `durationMs`, and returns the jobs per millisecond of the last. */
async function warmUpBacklog(system: JobSystem, scene: Scene, durationMs: number): Promise<number> {
  const measureRate = async (count: number): Promise<number> => {
    const { figures, faults } = await drainBacklog(system, scene, Math.ceil(count))
    if (faults.length > 0) throw new Error(`in the warm-up, ${faults.join('; ')}`)
    return (figures[0]?.value ?? 0) / 1_000
  }
  // A small backlog shows how many jobs fill the time.
  return await measureRate((await measureRate(100 + 20 * scene.slots)) * durationMs)
}

function drainBacklog(system: JobSystem, scene: Scene, count: number): Promise<ScenarioResult> {
  return runChecked(system, scene, async (queue) => {
    await queue.enqueueMany(count)
    let workerCpuUs: number | undefined
    const phase = await measurePhase(system, async () => {
      await queue.startWorker(scene.slots)
      workerCpuUs = await measureWorkerCpu(queue, count)
      await waitForRuns(queue, count)
      return count
    })
    // The first tenth is not timed, because some of the worker's processes may still be starting.
    const timed = queue.listRuns().slice(Math.floor(count / 10))
    const spanMs = (timed.at(-1)?.atMs ?? 0) - (timed[0]?.atMs ?? 0)
    const perSecond = ((timed.length - 1) * 1_000) / spanMs
    return { ...phase, perSecond, workerCpuUs, warmUpCount: 0 }
  })
}

/** Returns the worker's CPU time for each job of a backlog, leaving out the first tenth. */
async function measureWorkerCpu(queue: JobQueue, count: number): Promise<number | undefined> {
  if (queue.readWorkerCpuMs === undefined) return undefined
  await waitForRuns(queue, count / 10)
  const [fromMs, fromCount] = [queue.readWorkerCpuMs(), queue.countRuns()]
  await waitForRuns(queue, count)
  if (fromCount >= count) return undefined
  return ((queue.readWorkerCpuMs() - fromMs) * 1_000) / (count - fromCount)
}

interface Phase {
  readonly count: number
  readonly perSecond: number
  readonly costs: Costs
  readonly delayedSyncs: number
  readonly workerCpuUs?: number | undefined
}

/** Measures `work`, which returns its number of jobs. */
async function measurePhase(system: JobSystem, work: () => Promise<number>): Promise<Phase> {
  const meter = await system.startMeter()
  const [syncsBefore, fromMs] = [countDelayedSyncs(), performance.now()]
  const count = await work().finally(() => meter.stop())
  const perSecond = (count * 1_000) / (performance.now() - fromMs)
  const delayedSyncs = countDelayedSyncs() - syncsBefore
  return { count, perSecond, delayedSyncs, costs: await meter.lap() }
}

let queueCount = 0

/** Applies a load to a new queue, and checks its jobs once the worker has stopped. */
async function runChecked(
  system: JobSystem,
  { language, load }: Scene,
  applyLoad: (queue: JobQueue) => Promise<Phase & { readonly warmUpCount: number }>,
): Promise<ScenarioResult> {
  const queue = await system.openQueue(language, `everyday-${queueCount++}`)
  try {
    const loading = applyLoad(queue)
    await Promise.allSettled([loading])
    await queue.stopWorker()
    const phase = await loading
    const { count, warmUpCount, perSecond, costs, delayedSyncs, workerCpuUs } = phase
    const seen = new IdBitmap('', warmUpCount + count)
    for (const { number } of queue.listRuns()) seen.mark(`${number}`)
    const exactness = seen.exactness()
    const faults = describeFaults(exactness)
    if (exactness.duplicates > 0) faults.push(`${exactness.duplicates} jobs were doubled`)
    // Calls in a loop cannot share a sync. With fewer, the system has escaped `--slow-fsync`.
    if (load !== 'backlog' && delayedSyncs < count) {
      faults.push(`only ${delayedSyncs} syncs were delayed for ${count} calls`)
    }
    const figures = [{ name: 'rate', value: perSecond, unit: 'jobs/s' }]
    if (workerCpuUs !== undefined)
      figures.push({ name: 'worker', value: workerCpuUs, unit: 'µs/job' })
    if (!Number.isNaN(delayedSyncs)) {
      figures.push({ name: 'delayed', value: delayedSyncs / count, unit: 'syncs/job' })
    }
    return { figures, tasks: count, costs, costsAtRest: costs, exactness, faults }
  } finally {
    await queue.close()
  }
}

/** Gives up when no job has run for a long time. The missing jobs then count as lost. */
async function waitForRuns(queue: JobQueue, count: number): Promise<void> {
  let progressMs = performance.now()
  while (queue.countRuns() < count && performance.now() - progressMs < stallMsMax) {
    const before = queue.countRuns()
    await pause(20)
    if (queue.countRuns() > before) progressMs = performance.now()
  }
}

/** A caller would wait for ever for the result of a lost job. */
function rejectIfStalled(loop: Promise<number>): Promise<number> {
  const { promise, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(() => reject(new Error('a call was not answered')), stallMsMax)
  return Promise.race([loop, promise]).finally(() => clearTimeout(timer))
}
