// Kills one node after another under a steady load. It measures how late tasks are delivered during
// each failover, checks that none are lost, and counts the duplicates.

import { checkDeliveries } from '../delivered.ts'
import { type Figure, computePercentiles } from '../distribution.ts'
import { type Exactness, sumExactness } from '../id-bitmap.ts'
import { type Lab, pause } from '../lab.ts'
import { openLoop } from '../open-loop.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'

const perSecond = 200
/** The duration of the load in one round. Each round has one kill. */
const roundMs = 8_000
const perDeath = (perSecond * roundMs) / 1_000
const deathsDefault = 6
/** The kill comes this long into a round, when its first tasks have fallen due. */
const killAfterMs = 3_500
const deadMs = 3_000
const drainTimeoutMs = 60_000

export const failover: Scenario = {
  name: 'failover',
  summary: `${perSecond} tasks/s; one node after the other is killed, for ${deadMs} ms`,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { cluster, sink } = lab
  if (cluster.nodes.length < 3) throw new Error('failover needs --nodes 3')
  const deaths = Math.max(1, Math.round((options.tasks ?? perDeath * deathsDefault) / perDeath))
  // Measure costs only before the first kill, because a dead process's usage cannot be read.
  const meter = await lab.startMeter()
  if (!options.smoke) {
    await openLoop(lab, { prefix: 'warm-', count: 2_000, perSecond })
    await sink.waitForArrivals(2_000, drainTimeoutMs)
  }
  const costs = await meter.lap()
  meter.stop()

  const rounds: Round[] = []
  for (let death = 0; death < deaths; death += 1) {
    await sink.clear()
    const id = (death % cluster.nodes.length) + 1
    const count = Math.min(perDeath, options.tasks ?? perDeath)
    rounds.push(await runKillRound(lab, { id, count, prefix: `failover-${options.run}-${death}-` }))
  }
  return {
    figures: summarizeRounds(rounds),
    tasks: 0,
    costs,
    costsAtRest: costs,
    exactness: sumExactness(rounds.map(({ exactness }) => exactness)),
    faults: rounds.flatMap(({ faults }) => faults),
  }
}

interface Round {
  /**
   * The longest delay among the tasks that fell due after the kill, which is the time until
   * deliveries resumed.
   */
  readonly gapMs: number
  /**
   * The longest delay among all tasks, including those leased to the dead node, which wait until
   * its session ends.
   */
  readonly inHandMs: number
  readonly refused: number
  readonly ackMs: readonly number[]
  readonly exactness: Exactness
  readonly faults: readonly string[]
}

async function runKillRound(
  lab: Lab,
  { id, count, prefix }: { readonly id: number; readonly count: number; readonly prefix: string },
): Promise<Round> {
  const { cluster, sink } = lab
  const load = openLoop(lab, { prefix, count, perSecond: (count * 1_000) / roundMs })
  await pause(killAfterMs)
  const killedMs = Date.now()
  await cluster.process(id).kill()
  await pause(deadMs)
  await cluster.restart(id)
  const { refused, ackMs } = await load
  await sink.waitForArrivals(count, drainTimeoutMs)
  await waitForOpenTasks(lab)
  const found = await checkDeliveries(sink, { prefix, count, refused })
  const { stats, exactness, faults } = found
  const gapMs = await sink.fetchMaxDelay(killedMs)
  const inHandMs = stats.dispatchDelayMs.max
  return { gapMs, inHandMs, refused: refused.length, ackMs, exactness, faults }
}

/**
 * Waits until the cluster has finished every task. The receiver cannot tell: it may have seen them
 * all while those whose results died with the node are still to be repeated.
 */
async function waitForOpenTasks(lab: Lab): Promise<void> {
  const untilMs = performance.now() + drainTimeoutMs
  while (performance.now() < untilMs) {
    if ((await lab.countOpenTasks()) === 0) return
    await pause(200)
  }
}

function summarizeRounds(rounds: readonly Round[]): Figure[] {
  const gaps = computePercentiles(rounds.map(({ gapMs }) => gapMs))
  const unconfirmed = rounds.reduce((sum, { refused }) => sum + refused, 0)
  // A round has only one kill, so each duplicate in it belongs to a different task.
  const repeats = rounds.map(({ exactness }) => exactness.duplicates)
  return [
    { name: 'nodes killed', value: rounds.length, unit: '' },
    { name: 'gap p50', value: gaps.p50, unit: 'ms' },
    { name: 'gap p99', value: gaps.p99, unit: 'ms', bar: { atMost: 1_500 } },
    { name: 'longest gap', value: gaps.max, unit: 'ms' },
    {
      name: 'latest that a dead node had in hand',
      value: Math.max(...rounds.map(({ inHandMs }) => inHandMs)),
      unit: 'ms',
    },
    { name: 'repeated', value: repeats.reduce((sum, count) => sum + count, 0), unit: 'tasks' },
    { name: 'most repeated after one kill', value: Math.max(...repeats), unit: 'tasks' },
    { name: 'not confirmed', value: unconfirmed, unit: 'tasks', bar: { atMost: 0 } },
    {
      name: 'longest ack of a batch',
      value: Math.max(...rounds.flatMap(({ ackMs }) => ackMs)),
      unit: 'ms',
    },
  ]
}
