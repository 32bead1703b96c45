// Draws a random chaos scenario from a seed. It picks a few kinds of fault and fills the given time
// with them.

import { createPrng, type Prng } from '#base/prng'
import { shuffled } from '#test-cluster/sim/plan'
import type { Manner } from '#test-cluster/sim/receivers'
import { type Fault, type FaultType, needsNetwork, type Scenario, type Step } from './scenario.ts'
import { decodeLinkMask } from './scenarios.ts'

const someone = (prng: Prng) => prng.pick(['leader', 'leader', 'other'] as const)

const oneOrMore = (prng: Prng) => prng.pick(['leader', 'other', 'majority', 'all'] as const)

type Draw = (prng: Prng) => Fault

const draws: { readonly [T in Exclude<FaultType, 'version' | 'moves'>]: Draw } = {
  kill: (prng) => ({ type: 'kill', who: prng.range(0, 5) === 0 ? 'all' : someone(prng) }),
  stop: (prng) => ({ type: 'stop', who: oneOrMore(prng) }),
  stalledDisk: (prng) => ({ type: 'stalledDisk', who: oneOrMore(prng) }),
  restart: (prng) => ({ type: 'restart', who: someone(prng) }),
  cut: (prng) => ({ type: 'cut', directions: decodeLinkMask(prng.range(1, 64)) }),
  isolate: (prng) => ({
    type: 'isolate',
    who: someone(prng),
    isDeaf: prng.range(0, 2) === 0,
  }),
  flap: (prng) => ({ type: 'flap', who: someone(prng), everyMs: prng.pick([200, 1_000]) }),
  badLinks: (prng) => ({
    type: 'badLinks',
    who: prng.range(0, 2) === 0 ? 'all' : someone(prng),
    way: prng.pick([{ lossPpm: 100_000 }, { delayMs: 20, jitterMs: 20, doublePpm: 50_000 }]),
  }),
  starve: (prng) => ({ type: 'starve', who: someone(prng), share: prng.pick([0.1, 0.3]) }),
  churn: () => ({ type: 'churn', everyMs: 200 }),
  clock: (prng) => ({
    type: 'clock',
    who: someone(prng),
    aheadMs: prng.pick([-288_000, -5_000, -300, 300, 5_000, 288_000, 10_800_000]),
    ratePpm: prng.pick([0, 0, -100_000, 100_000]),
  }),
  slowDisk: (prng) => ({ type: 'slowDisk', who: someone(prng), syncMs: prng.pick([20, 300]) }),
  brokenDisk: (prng) => ({
    type: 'brokenDisk',
    who: someone(prng),
    ...prng.pick([{ syncError: 'EIO' }, { writeError: 'EIO' }, { writeError: 'ENOSPC' }] as const),
  }),
  power: (prng) => ({ type: 'power', who: prng.range(0, 2) === 0 ? 'all' : someone(prng) }),
  damage: (prng) => ({
    type: 'damage',
    who: someone(prng),
    what: `${prng.pick(['log', 'state'] as const)} ${prng.pick(['bits', 'block'] as const)}`,
  }),
  damageApart: () => ({ type: 'damageApart', who: 'all' }),
  lostDisk: (prng) => ({ type: 'lostDisk', who: someone(prng) }),
}

const kindsMax = 6
const failingManners: readonly Manner[] = ['asksForRetry', 'refuses', 'hangs', 'losesAnswer']

export function drawScenario(
  seed: number,
  options: { readonly minutes: number; readonly hasNetwork: boolean },
): Scenario {
  const prng = createPrng(seed)
  const seconds = Math.ceil(options.minutes * 60)
  const possible = (Object.keys(draws) as (keyof typeof draws)[]).filter(
    (type) => options.hasNetwork || !needsNetwork.has(type),
  )
  // Use only some kinds in each run, so that the others cannot mask their bugs.
  const kinds = shuffled(prng, possible).slice(0, prng.range(2, kindsMax + 1))
  const manners =
    prng.range(0, 2) === 0 ? [] : [prng.pick(failingManners), prng.pick(failingManners)]
  return {
    name: 'random',
    about: `faults as the seed has them, ${options.minutes} minutes of them`,
    zones: ['a', 'b', 'c'],
    seconds,
    steps: (own) => drawSteps(own, { kinds, untilMs: seconds * 1_000 }),
    ...(manners.length === 0 ? {} : { manners: [...Array<Manner>(8).fill('answers'), ...manners] }),
  }
}

function drawSteps(
  prng: Prng,
  of: { readonly kinds: readonly (keyof typeof draws)[]; readonly untilMs: number },
): Step[] {
  const steps: Step[] = []
  let atMs = 2_000
  for (;;) {
    const lastsMs = prng.pick([500, 1_000, 3_000, 6_000])
    if (atMs + lastsMs > of.untilMs) return steps
    steps.push({ atMs, lastsMs, fault: draws[prng.pick(of.kinds)](prng) })
    // Sometimes the next fault overlaps with this one.
    atMs += prng.range(0, 4) === 0 ? lastsMs / 2 : lastsMs + prng.range(1_000, 6_000)
  }
}
