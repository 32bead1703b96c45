// Draws the plan of a simulation from its seed: the cluster, its clocks, disks and network, the
// faults and the workload.
//
// The faults are bounded. At most `lossesAtOnce` machines lack data at a time, and only the
// machines in `misledClocks` may show an arbitrary time. Every Raft group keeps a majority without
// them, although a rebuilt node may lose its data again. A lost, early or stuck task is therefore
// always a bug.

import { createPrng, type Prng } from '#base/prng'
import type { PlacedNode } from '#engine/cluster/metadata/topology'
import { type BacklogBudget, unlimitedBudget } from '#engine/shard/backlog-budget'
import { describeWork, drawWork, type WorkPlan } from './plan-work.ts'
import type { Manner } from './receivers.ts'
import type { NetworkFaults } from './virtual-network.ts'

export const faultKinds = [
  'powerLoss',
  'kill',
  'powerLossOfAll',
  'restart',
  'pause',
  'starve',
  'isolate',
  'oneWay',
  'mask',
  'clog',
  'slowDisk',
  'fullDisk',
  'failingDisk',
  'clockJump',
  'clockRate',
  'leaderChurn',
  'crashLoop',
  'rot',
  'stateRot',
  'stateLoss',
  'lyingDisk',
  'breakStreams',
  'wipe',
  'moveReplica',
] as const

/** Faults that last from one to sixty seconds (stalls.ts). */
export const stallKinds = [
  'stall',
  'stallOfAll',
  'diskStall',
  'diskStallOfAll',
  'majorityLoss',
] as const
export type StallKind = (typeof stallKinds)[number]

/** `hostLoss` is not drawn: it is for plans with `nodesPerHost`. */
export type FaultKind = (typeof faultKinds)[number] | StallKind | 'hostLoss'

export interface SimulationPlan {
  readonly seed: number
  readonly nodes: number
  /** Neighbouring ids share a host, and all are in one zone. Absent: each node has its own zone. */
  readonly nodesPerHost?: number
  readonly shards: number
  readonly replicationFactor: 1 | 3 | 5
  /** A node that is down for this long is replaced. With 0, nodes are never replaced. */
  readonly replaceAfterMs: number
  readonly timing: {
    readonly tickMs: number
    readonly electionTicks: number
    readonly heartbeatTicks: number
    readonly sessionTtlMs: number
  }
  readonly log: {
    readonly segmentBytesMax: number
    readonly growthBytes: number
    readonly sealedSegmentsMax: number
  }
  /** The log bytes that each Raft group retains. With few, a returning replica needs a snapshot. */
  readonly retainedBytes: number
  readonly disk: { readonly writeMs: number; readonly syncMs: number; readonly readMs?: number }
  readonly networkFaults: NetworkFaults
  readonly codecEvery: number
  /** The maximum offset of a healthy wall clock. */
  readonly clockOffsetMsMax: number
  readonly misledClocks: readonly number[]
  /** The number of machines that may have lost data and not be rebuilt yet. */
  readonly lossesAtOnce: number
  /** The average time between faults, or 0 for a calm run, which has none. */
  readonly faultEveryMs: number
  readonly faults: readonly FaultKind[]
  /** If true, faults begin before the cluster has formed. */
  readonly bootsUnderFaults: boolean
  /** The first bit mask of cut links to apply. Later `mask` faults count up from it. */
  readonly firstMask: number
  readonly concurrency: number
  readonly manners: readonly Manner[]
  readonly clients: number
  readonly thinkMs: number
  readonly schedules: number
  /** The number of workers that pull tasks. */
  readonly workers: number
  /** An additional, specialised workload (workload/extra-workload.ts), or '' for none. */
  readonly extra: ExtraKind | ''
  /** Whether the nodes are in a peak for most of the time (peaks.ts). */
  readonly hasPeaks: boolean
  /** A budget so small that due tasks wait on disk. Without one, they all stay in memory. */
  readonly backlog?: BacklogBudget | undefined
  readonly work: WorkPlan
  /** The duration of the safety phase, in which faults happen and clients create work. */
  readonly safetyMs: number
}

/** Ways in which the six directed links of three nodes can be cut. */
export const maskCount = 64
/** One in this many runs cuts links by mask, and continues where the previous such run stopped. */
const maskRuns = 4
const masksPerRun = 5
/** The choices for `replaceAfterMs` with spare nodes. Most runs replace a node quickly. */
const replaceMs = [3_000, 3_000, 0] as const
/** One in this many runs has CPU starvation. */
const starvedRuns = 5
/** One in this many runs has long stalls in addition to its other faults. */
const stallRuns = 8
/** One in this many runs has peaks. They are slow, so the quick tests' seeds have none. */
const peakRuns = 5
/** Two in this many runs have hardly any memory for records, removals, tasks and lines. */
const backlogRuns = 5
const fewTasksAndLines = { tasksMax: 60, linesMax: 20 }
/**
 * One in this many runs has workers. The seed's remainder decides, so other seeds are unaffected.
 */
const workerRuns = 7
/** Another one in seven runs has one of these workloads, in rotation. */
export const extraKinds = ['lines', 'takeovers', 'tenants'] as const
/** Of this many runs, one has limits, one edits, three groups or digests, and two jobs. */
const limitRuns = 21
/** `large groups` is not drawn: it takes thousands of tasks and over a minute. */
export type ExtraKind =
  (typeof extraKinds)[number] | 'limits' | 'groups' | 'large groups' | 'digests' | 'edits' | 'jobs'

function chooseExtraWorkload(seed: number): ExtraKind | '' {
  if (seed % limitRuns === 2) return 'limits'
  if (seed % limitRuns === 16 || seed % limitRuns === 19) return 'groups'
  if (seed % limitRuns === 20) return 'digests'
  if (seed % limitRuns === 9) return 'edits'
  if (seed % limitRuns === 12 || seed % limitRuns === 15) return 'jobs'
  if (seed % workerRuns !== 4) return ''
  return extraKinds[Math.floor(seed / workerRuns) % extraKinds.length] ?? ''
}

export function placeOf({ nodesPerHost }: SimulationPlan, id: number): Omit<PlacedNode, 'id'> {
  if (nodesPerHost === undefined) return { zone: `zone-${id}` }
  return { zone: 'zone', host: `host-${Math.ceil(id / nodesPerHost)}` }
}

export function drawPlan(seed: number): SimulationPlan {
  const prng = createPrng(seed)
  const nodes = prng.pick([1, 3, 3, 3, 3, 5])
  const replicationFactor = nodes === 5 ? prng.pick([3, 3, 5] as const) : nodes === 1 ? 1 : 3
  const extra = chooseExtraWorkload(seed)
  const isDrawnCalm = prng.range(0, 8) === 0
  // Fairness and timing can be checked only when no faults interfere.
  const judgesTimes = !['', 'groups', 'digests', 'edits', 'jobs'].includes(extra)
  const isCalm = isDrawnCalm || extra === 'tenants' || (judgesTimes && seed % 2 === 0)
  const cutsLinks = nodes === 3 && !isCalm && seed % maskRuns === 1
  const hasSpares = nodes > replicationFactor
  const spare = (replicationFactor - 1) / 2
  const ids = Array.from({ length: nodes }, (_, i) => i + 1)
  const heartbeatTicks = prng.pick([1, 2, 2])
  return {
    seed,
    nodes,
    backlog:
      seed % backlogRuns < 2
        ? {
            ...unlimitedBudget,
            cachedTasksMax: 4,
            removalsMax: 0,
            ...(!judgesTimes && fewTasksAndLines),
          }
        : undefined,
    shards: prng.pick([1, 1, 2, 3]),
    replicationFactor,
    replaceAfterMs: hasSpares ? (replaceMs[seed % replaceMs.length] ?? 0) : 0,
    timing: {
      tickMs: prng.pick([25, 50, 50, 100]),
      electionTicks: prng.pick([6, 10, 12]),
      heartbeatTicks,
      sessionTtlMs: prng.pick([3_000, 4_000, 6_000]),
    },
    log: {
      segmentBytesMax: prng.pick([4_096, 16_384, 65_536]),
      growthBytes: prng.pick([0, 1_024, 4_096]),
      sealedSegmentsMax: prng.pick([1, 2, 4]),
    },
    retainedBytes: prng.pick([0, 0, 2_048, 1 << 20]),
    disk: {
      writeMs: prng.pick([0.02, 0.1]),
      syncMs: prng.pick([0.1, 0.5, 2, 10]),
      ...(seed % coldRuns === 2 && { readMs: seed % 2 === 0 ? 0.5 : 8 }),
    },
    networkFaults: isCalm ? calmNetwork(prng) : drawNetworkFaults(prng),
    codecEvery: prng.pick([1, 8, 8, 32]),
    clockOffsetMsMax: prng.pick([0, 0, 2, 20]),
    misledClocks: shuffled(prng, ids).slice(0, spare),
    lossesAtOnce: spare,
    faultEveryMs: isCalm ? 0 : prng.pick([300, 1_000, 1_000, 3_000]),
    faults: isCalm ? [] : withOthers(drawFaults(prng, nodes), { seed, cutsLinks, hasSpares }),
    bootsUnderFaults: !isCalm && prng.range(0, 4) === 0,
    firstMask: (Math.floor(seed / maskRuns) * masksPerRun) % maskCount,
    concurrency: prng.pick(concurrencyChoices(extra)),
    manners: drawManners(prng),
    clients: prng.pick([1, 2, 4, 8]),
    thinkMs: prng.pick([20, 100, 400]),
    schedules: prng.pick([0, 1, 3]),
    workers: seed % workerRuns === 3 ? 2 + (Math.floor(seed / workerRuns) % 3) : 0,
    extra,
    hasPeaks: seed % peakRuns === 4 && seed > peakRuns,
    work: drawWork(createPrng(Math.imul(seed, 0x85ebca6b) + 1)),
    safetyMs: prng.pick([8_000, 15_000, 15_000, 30_000]),
  }
}

/** In one run of this many, the state store is cold, so that entries and grants wait for reads. */
const coldRuns = 7

/**
 * Returns the choices for a node's concurrency. Fairness tests need few slots, limit tests many.
 */
function concurrencyChoices(extra: ExtraKind | ''): readonly number[] {
  if (extra === 'tenants') return [1, 2]
  return extra === 'limits' ? [64] : [1, 4, 64]
}

function calmNetwork(prng: Prng): NetworkFaults {
  const none = { numerator: 0, denominator: 100 }
  const delayMsMean = prng.pick([0.2, 1])
  return { loss: none, duplicate: none, delayMsMin: 0.1, delayMsMean, reorders: false }
}

function drawNetworkFaults(prng: Prng): NetworkFaults {
  return {
    loss: { numerator: prng.pick([0, 0, 1, 5, 30]), denominator: 100 },
    duplicate: { numerator: prng.pick([0, 0, 5, 50]), denominator: 100 },
    delayMsMin: prng.pick([0.1, 0.5, 5, 30]),
    delayMsMean: prng.pick([0.2, 1, 10, 50]),
    reorders: prng.pick([true, false]),
  }
}

/** Swarm testing: each run has only a few kinds of fault, so that they do not mask each other. */
function drawFaults(prng: Prng, nodes: number): FaultKind[] {
  const count = prng.pick([1, 2, 4, 8])
  const possible = faultKinds.filter((kind) => {
    return kind !== 'starve' && (nodes > 1 || !needsPeers.includes(kind))
  })
  return shuffled(prng, possible).slice(0, count)
}

function withOthers(
  faults: FaultKind[],
  of: { readonly seed: number; readonly cutsLinks: boolean; readonly hasSpares: boolean },
): FaultKind[] {
  const { seed, cutsLinks, hasSpares } = of
  const others = withMoves(withMasks(faults, cutsLinks), hasSpares)
  if (seed % stallRuns === 0) others.push(...stallKinds)
  return seed % starvedRuns === 2 ? [...others, 'starve'] : others
}

function withMasks(faults: FaultKind[], cutsLinks: boolean): FaultKind[] {
  return cutsLinks && !faults.includes('mask') ? [...faults, 'mask'] : faults
}

/** Replicas are moved only in clusters with more nodes than replicas. */
function withMoves(faults: FaultKind[], hasSpares: boolean): FaultKind[] {
  const others = faults.filter((kind) => kind !== 'moveReplica')
  return hasSpares ? [...others, 'moveReplica'] : others
}

const needsPeers: readonly FaultKind[] = [
  'isolate',
  'oneWay',
  'mask',
  'clog',
  'clockJump',
  'clockRate',
  'leaderChurn',
  'rot',
  'stateRot',
  'stateLoss',
  'lyingDisk',
  'breakStreams',
  'wipe',
]

function drawManners(prng: Prng): Manner[] {
  const answers: Manner[] = Array.from({ length: prng.pick([4, 12]) }, () => 'answers')
  const others: Manner[] = ['asksForRetry', 'refuses', 'hangs', 'losesAnswer', 'unreachable']
  const rude = shuffled(prng, others).slice(0, prng.pick([0, 1, 2, 5]))
  return [...answers, ...rude]
}

export function shuffled<T>(prng: Prng, items: readonly T[]): T[] {
  const left = [...items]
  const result: T[] = []
  while (left.length > 0) result.push(...left.splice(prng.range(0, left.length), 1))
  return result
}

export function describePlan(plan: SimulationPlan): string[] {
  const { timing, networkFaults, disk, log } = plan
  const percent = (ratio: { numerator: number; denominator: number }): string =>
    `${(100 * ratio.numerator) / ratio.denominator} %`
  const faults = plan.faults.length === 0 ? 'none' : plan.faults.join(', ')
  return [
    `cluster   ${plan.nodes} node(s), ${plan.shards} shard(s), ${plan.replicationFactor} ` +
      `replica(s); tick ${timing.tickMs} ms, election ${timing.electionTicks} ticks, ` +
      `session ${timing.sessionTtlMs} ms; nodes replaced after ${plan.replaceAfterMs} ms`,
    `machines  sync ${disk.syncMs} ms, log segments of ${log.segmentBytesMax} bytes, ` +
      `${plan.retainedBytes} kept; clocks off by ${plan.clockOffsetMsMax} ms at most`,
    `network   loss ${percent(networkFaults.loss)}, ` +
      `doubled ${percent(networkFaults.duplicate)}, delay ` +
      `${networkFaults.delayMsMin} + ~${networkFaults.delayMsMean} ms` +
      `${networkFaults.reorders ? ', out of order' : ''}`,
    `faults    ${faults}${plan.faultEveryMs > 0 ? `; one in ${plan.faultEveryMs} ms` : ''}`,
    `          ${plan.bootsUnderFaults ? 'from the first start; ' : ''}` +
      `${plan.lossesAtOnce} disk(s) lose data at a time; ` +
      `with clocks that lie: ${plan.misledClocks.join(', ') || 'nobody'}`,
    `work      ${describeWork(plan.work)}${plan.hasPeaks ? '; with peaks' : ''}`,
    `          ${plan.clients} client(s) every ${plan.thinkMs} ms, ${plan.schedules} ` +
      `schedule(s), ${plan.workers} worker(s), ${plan.extra || 'no extra workload'}, ` +
      `${plan.concurrency} attempts at a time; ` +
      `${plan.safetyMs / 1_000} s of it`,
  ]
}
