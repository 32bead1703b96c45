// Compares a node with its peers, to find out whether it is the odd one. These functions judge one
// moment and have no memory. stand-aside.ts decides whether a symptom has lasted long enough.
//   ASIDE-1. A node stands aside only on evidence that a peer does better. Trouble that all nodes
//       share, such as an even overload or a dead peer, moves no leadership.

import { peerAliveMs } from '#engine/cluster/peer-registry'
import type { WireLink, WireVitals } from '#engine/cluster/transport/wire'
import type { Symptom } from './stand-aside.ts'

/** A node must be this many times slower than its peers. */
const oddFactor = 3
/** A link whose pings typically wait this long is as bad as a cut one. */
const crawlingMs = 1_000
/** The loss of a fifth of the packets causes about six spikes on each link. */
const spikesMin = 2.5

export interface Comparison {
  readonly self: number
  readonly own: WireVitals
  /** The vitals of the peers that answer pings. */
  readonly peers: ReadonlyMap<number, WireVitals | undefined>
  /** Smaller differences are noise. It is one Raft tick, so patient clusters tolerate more. */
  readonly noiseMs: number
  /** Whether this node's main thread has little idle time. */
  readonly isSaturated?: boolean
}

function findLink(from: WireVitals | undefined, to: number): WireLink | undefined {
  return from?.links.find(({ node }) => node === to)
}

/** Returns whether both ends get answers. A firewall may let only one of them connect. */
export function isLinked({ self, own, peers }: Comparison, peer: number): boolean {
  if (peer === self) return true
  if ((findLink(own, peer)?.silentMs ?? 0) >= peerAliveMs) return false
  const theirs = peers.get(peer)
  if (theirs === undefined) return peers.has(peer)
  return (findLink(theirs, self)?.silentMs ?? Infinity) < peerAliveMs
}

/**
 * Looks for a node that this one cannot reach although a common neighbour can. Both ends of the
 * link find each other, so the leaderships go to nodes that everybody reaches, and no call needs a
 * detour. A node without a majority is to blame alone, and does not drag its peers aside.
 */
export function findBadLink(comparison: Comparison, nodes: readonly number[]): Symptom | undefined {
  const { own, peers } = comparison
  const isSound = (link: WireLink | undefined): boolean =>
    link?.isolated === false && link.silentMs < peerAliveMs / 2 && link.delayMs < crawlingMs / 8
  const isWitnessed = (node: number): boolean =>
    [...peers].some(
      ([peer, theirs]) => isSound(findLink(own, peer)) && isSound(findLink(theirs, node)),
    )
  const isBad = (node: number): boolean =>
    !isLinked(comparison, node) || (findLink(own, node)?.delayMs ?? 0) >= crawlingMs
  const lost = nodes.find((node) => isBad(node) && isWitnessed(node))
  if (lost === undefined || own.isolated) return undefined
  return {
    text: `its link to node ${lost} fails, although others reach that node`,
    remedy: 'check the network between the two',
    // A restarted node is reached by its peers up to a second or two apart.
    patienceMs: 3_000,
    severity: 'GRAVE',
  }
}

export interface DiskFacts {
  readonly isStalling: boolean
  readonly isHanging: boolean
  readonly medianMs: number
}

export function findSlowDisk(comparison: Comparison, disk: DiskFacts): Symptom | undefined {
  const { own, noiseMs } = comparison
  const words = { text: 'its disk is slow', remedy: 'look at that disk' }
  if (disk.isHanging) return { ...words, patienceMs: 0, severity: 'GRAVE' }
  // A saturated thread sees the end of each write late. One that waited for its disk would idle.
  if (comparison.isSaturated === true) return undefined
  // A lag of the event loop that is too short to count as a pause delays pings as much as writes.
  const diskMs = disk.medianMs - findLeastDelayMs(own, 0)
  const isThrottled = holdsForMostPeers(
    comparison,
    (peer) => diskMs > noiseMs + oddFactor * (peer?.writeMs ?? Infinity),
  )
  if (!disk.isStalling)
    return isThrottled ? { ...words, patienceMs: 6_000, severity: 'MILD' } : undefined
  // Single writes vary more than medians.
  const isOdd = holdsForMostPeers(
    comparison,
    (peer) => own.writeMs > 2 * oddFactor * (peer?.writeMs ?? 0),
  )
  // Nothing commits during a stall, so it cannot wait for the end of another node's rest.
  const severity = isOdd || isThrottled ? 'MILD' : 'SHARED'
  return { ...words, patienceMs: 0, severity, ignoresCap: isOdd }
}

/** Relies on the peers' measurements, because a throttled process pings only while it runs. */
export function findSlowAnswers(comparison: Comparison, wasSlow = false): Symptom | undefined {
  const { self, peers, noiseMs, isSaturated = false } = comparison
  // A starved node answers faster once it has shed its work, but that is no recovery.
  const toleratedMs = wasSlow ? noiseMs / 4 : 2 * noiseMs
  // A single peer has nobody to compare this node with. It cannot accuse it, but can clear it.
  const findsMeSlow = (peer: WireVitals | undefined): boolean =>
    (findLink(peer, self)?.delayMs ?? 0) >
    toleratedMs + (peers.size > 1 ? oddFactor * findLeastDelayMs(peer, self) : 0)
  if (peers.size < (wasSlow ? 1 : 2) || ![...peers.values()].every(findsMeSlow)) return undefined
  const cause = isSaturated ? ', because its main thread is busy' : ''
  return {
    text: `it answers much more slowly than its peers${cause}`,
    remedy: isSaturated ? 'look at its CPU and its load' : 'look at its CPU and its network',
    patienceMs: 8_000,
    severity: 'MILD',
  }
}

/**
 * Lost packets delay only some pings, so they move no median. The node's own `stallCount` pauses
 * look the same to its peers, but come with ordinary load, so they are subtracted.
 */
export function findPacketLoss(
  { self, peers }: Comparison,
  stallCount: number,
): Symptom | undefined {
  const links = [...peers.values()].flatMap((peer) => peer?.links ?? [])
  const toSelf = links.filter(({ node }) => node === self)
  const toOthers = links.filter(({ node }) => peers.has(node))
  const average = (some: readonly WireLink[]): number =>
    some.reduce((sum, { spikeCount }) => sum + spikeCount, 0) / some.length
  // If only one link has spikes, its other end may be the cause.
  if (toSelf.filter(({ spikeCount }) => spikeCount > 0).length < 2 || toOthers.length === 0)
    return undefined
  if (average(toSelf) - stallCount < spikesMin + oddFactor * average(toOthers)) return undefined
  return {
    text: 'it seems to lose packets',
    remedy: 'look at its network',
    patienceMs: 2_000,
    severity: 'MILD',
  }
}

/** `aheadMs` comes from `measureClockSkew`, which has asked a majority already. */
export function findWrongClock(aheadMs: number): Symptom | undefined {
  if (aheadMs === 0) return undefined
  return {
    text: `its clock is ${Math.abs(aheadMs)} ms ${aheadMs > 0 ? 'ahead of' : 'behind'} the others`,
    remedy: 'look at what sets its time',
    patienceMs: 0,
    severity: 'GRAVE',
    logFields: { aheadMs },
  }
}

export function findLackingKeys({ own, peers }: Comparison, didLack = false): Symptom | undefined {
  const isOdd = didLack || [...peers.values()].some((peer) => peer?.lacksKeys === false)
  if (!own.lacksKeys || !isOdd) return undefined
  return {
    text: 'it cannot open secrets that other nodes can',
    remedy: 'give it the same key files',
    // The peer may not have seen the new secret yet.
    patienceMs: 1_500,
    severity: 'GRAVE',
  }
}

function holdsForMostPeers(
  { peers }: Comparison,
  holds: (peer: WireVitals | undefined) => boolean,
): boolean {
  return peers.size > 0 && 2 * [...peers.values()].filter(holds).length >= peers.size
}

/** Returns the delay of a node's best working link, apart from the one to `except`. */
function findLeastDelayMs(vitals: WireVitals | undefined, except: number): number {
  const links = vitals?.links.filter(
    ({ node, silentMs }) => node !== except && silentMs < peerAliveMs,
  )
  return Math.min(...(links ?? []).map(({ delayMs }) => delayMs))
}
