// Measures how fast tasks are delivered when all are due in the same millisecond, and whether API
// calls stay fast in the meantime.

import { checkDeliveries } from '../delivered.ts'
import { latencyFigures } from '../distribution.ts'
import { Lab, pause } from '../lab.ts'
import { watchLeadership } from '../leadership.ts'
import { listLatencies, Probe } from '../probe.ts'
import { register } from '../registration.ts'
import type { ComparedScenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import type { Subject } from '../subject.ts'
import { warmUp } from '../warm-up.ts'

const tasksDefault = 100_000
const warmUpTasks = 10_000
/** The timeout allows for a slow machine or scheduler that delivers only 1,000 tasks per second. */
const drainMsFor = (count: number): number => 180_000 + count
/**
 * The planned gap between the end of the registration and the due time, in which tasks are flushed.
 */
const quietBeforeMs = 4_000
/** If the actual gap is shorter than this, the registration is repeated. */
const spareMs = 1_500
const triesMax = 3
const probePace = { perSecond: 100, cancelEvery: 4 }

export const burst: ComparedScenario = {
  name: 'burst',
  summary: 'all tasks due at the same millisecond, to one local receiver; 100 createTask/s beside',
  columns: ['drain', 'dispatch delay p99', 'probe ack p99'],
  run,
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  let perMs = 1
  // Warm up single calls too, because they use different code than batches in both client and
  // server.
  const warmProbe = new Probe(subject, `warm-probe-${options.run}-`, probePace)
  const warming = warmProbe.run()
  await warmUp(options, async (turn) => {
    perMs = await smallBurst(subject, `warm-${options.run}-${turn}-`)
  }).finally(() => warmProbe.stop())
  await warming
  const { prefix, dueMs, errors } = await registerAhead(subject, options, { count, perMs })
  const probe = new Probe(subject, `probe-${options.run}-`, probePace)
  await pause(dueMs - Date.now() - 1_000)

  const leadership = await watchLeadership(subject)
  const meter = await subject.startMeter()
  const probing = probe.run()
  await subject.sink.waitForArrivals(count, drainMsFor(count))
  const costs = await meter.lap()
  probe.stop()
  await probing
  await subject.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  await options.barrier.wait()
  const { stats, exactness, faults } = await checkDeliveries(subject.sink, { prefix, count })
  const ofLeaders = await leadership()
  if (subject instanceof Lab) {
    const value = subject.peakMemoryBytes() / 2 ** 20
    ofLeaders.push({ name: 'peak memory of a node', value, unit: 'MiB' })
  }
  const { p50, p99, max } = stats.dispatchDelayMs
  const rate = ((stats.count - 1) * 1_000) / stats.spanMs
  return {
    figures: [
      { name: 'drain', value: rate, unit: 'deliveries/s', bar: { atLeast: 15_000 } },
      { name: 'first delivery after', value: stats.firstWallMs - dueMs, unit: 'ms' },
      { name: 'dispatch delay p50', value: p50, unit: 'ms' },
      { name: 'dispatch delay p99', value: p99, unit: 'ms' },
      { name: 'dispatch delay max', value: max, unit: 'ms' },
      { name: 'connections', value: stats.connections, unit: '' },
      { name: 'probes', value: probe.creations.length, unit: '' },
      ...latencyFigures('probe ack', listLatencies(probe.creations)),
      ...latencyFigures('cancel ack', listLatencies(probe.cancellations)),
      ...ofLeaders,
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [...faults, ...errors, ...warmProbe.errors, ...probe.errors],
  }
}

/** Runs a warm-up burst, and returns the number of tasks that it registered per millisecond. */
async function smallBurst(subject: Subject, prefix: string): Promise<number> {
  await subject.sink.clear()
  const dueMs = Date.now() + 3_000
  const { elapsedMs } = await register({
    addMany: (tasks) => subject.addMany(tasks),
    prefix,
    count: warmUpTasks,
    dueMs: () => dueMs,
  })
  await subject.sink.waitForArrivals(warmUpTasks, drainMsFor(warmUpTasks))
  return warmUpTasks / elapsedMs
}

/**
 * Registers all tasks before they fall due. If the machine has slowed down and the registration
 * ends too late, this waits for those tasks to be delivered, and tries again with twice the lead
 * time.
 */
async function registerAhead(
  subject: Subject,
  options: ScenarioOptions,
  plan: { readonly count: number; readonly perMs: number },
): Promise<{
  readonly prefix: string
  readonly dueMs: number
  readonly errors: readonly string[]
}> {
  for (let attempt = 0; attempt < triesMax; attempt += 1) {
    await subject.sink.clear()
    const prefix = `burst-${options.run}-${attempt}-`
    const neededMs = (1.5 * 2 ** attempt * plan.count) / plan.perMs
    const dueMs = await options.barrier.agreeOnMax(Math.ceil(Date.now() + neededMs + quietBeforeMs))
    const { errors } = await register({
      addMany: (tasks) => subject.addMany(tasks),
      prefix,
      count: plan.count,
      dueMs: () => dueMs,
    })
    const readyMs = await options.barrier.agreeOnMax(Date.now())
    if (options.smoke || dueMs - readyMs >= spareMs) return { prefix, dueMs, errors }
    await subject.sink.waitForArrivals(plan.count, drainMsFor(plan.count))
  }
  throw new Error(`the burst could not be registered before it was due, in ${triesMax} tries`)
}
