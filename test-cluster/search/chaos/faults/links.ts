// Chaos faults that cut or degrade the links between nodes. The frame counters of the network
// switch (../network.ts) prove that a fault took effect.

import { setTimeout as delay } from 'node:timers/promises'
import type { ActiveFault } from '../faults.ts'
import type { Direction, Frames, Network, LinkSettings } from '../network.ts'
import type { Rig } from '../rig.ts'

function networkOf(rig: Rig): Network {
  if (rig.network === undefined) throw new Error('this fault needs a network of its own')
  return rig.network
}

const sum = (numbers: readonly number[]): number =>
  numbers.reduce((total, number) => total + number, 0)

/** Configures the links, and returns a function that counts their frames since this call. */
async function change(
  network: Network,
  directions: readonly Direction[],
  way: LinkSettings,
): Promise<(kind: keyof Frames) => Promise<number[]>> {
  const before = await network.frames()
  for (const direction of directions) network.set(direction, way)
  return async (kind) => {
    const after = await network.frames()
    return directions.map((direction) => {
      const name = direction.join(' ')
      return (after.get(name)?.[kind] ?? 0) - (before.get(name)?.[kind] ?? 0)
    })
  }
}

export async function cutDirections(
  rig: Rig,
  { directions }: { readonly directions: readonly Direction[] },
): Promise<ActiveFault> {
  const network = networkOf(rig)
  const count = await change(network, directions, { cut: true })
  return {
    isMet: async () => sum(await count('lost')) > 0,
    heal: async () => {
      for (const direction of directions) network.set(direction, {})
      const lost = await count('lost')
      return sum(lost) > 0 ? `${sum(lost)} frames lost` : undefined
    },
  }
}

/** Returns the links from these nodes to all others (`out`), and the reverse links (`in`). */
function directionsAround(
  rig: Rig,
  nodes: readonly number[],
): { out: Direction[]; in: Direction[] } {
  const others = rig.ids.filter((id) => !nodes.includes(id))
  const pairs = nodes.flatMap((node) => others.map((other) => [node, other] as const))
  return { out: pairs, in: pairs.map(([node, other]) => [other, node] as const) }
}

/** Cuts nodes off from the other nodes, but not from clients and receivers. */
export async function isolate(
  rig: Rig,
  { nodes, isDeaf }: { readonly nodes: readonly number[]; readonly isDeaf?: boolean },
): Promise<ActiveFault> {
  const led = nodes.flatMap((id) => rig.shardsLedBy(id)).length
  const around = directionsAround(rig, nodes)
  const directions = isDeaf === true ? around.in : [...around.in, ...around.out]
  const active = await cutDirections(rig, { directions })
  return {
    ...active,
    heal: async () => {
      const proof = await active.heal()
      return proof === undefined ? undefined : `${proof}; ${led} shards were led there`
    },
  }
}

export async function flap(
  rig: Rig,
  { nodes, everyMs }: { readonly nodes: readonly number[]; readonly everyMs: number },
): Promise<ActiveFault> {
  const network = networkOf(rig)
  const around = directionsAround(rig, nodes)
  const directions = [...around.in, ...around.out]
  const count = await change(network, directions, { cut: true })
  let isOver = false
  let times = 0
  const flapping = (async () => {
    for (let isCut = true; !isOver; isCut = !isCut) {
      for (const direction of directions) network.set(direction, { cut: isCut })
      times += isCut ? 1 : 0
      await delay(everyMs)
    }
  })()
  return {
    isMet: async () => sum(await count('lost')) > 0,
    heal: async () => {
      isOver = true
      await flapping
      for (const direction of directions) network.set(direction, {})
      const lost = sum(await count('lost'))
      return lost > 0 ? `${times} times cut, ${lost} frames lost` : undefined
    },
  }
}

export async function badLinks(
  rig: Rig,
  { nodes, way }: { readonly nodes: readonly number[]; readonly way: LinkSettings },
): Promise<ActiveFault> {
  const network = networkOf(rig)
  // Include the links among the targets too. Otherwise, targeting all nodes would select no link.
  const pairs = rig.ids.flatMap((from) => rig.ids.map((to) => [from, to] as const))
  const directions = pairs.filter(
    ([from, to]) => from !== to && (nodes.includes(from) || nodes.includes(to)),
  )
  const count = await change(network, directions, way)
  return {
    isMet: async () => sum(await count(way.lossPpm ? 'lost' : 'passed')) > 0,
    heal: async () => {
      const [passed, lost] = [sum(await count('passed')), sum(await count('lost'))]
      for (const direction of directions) network.set(direction, {})
      const isMet = passed > 0 && (lost > 0 || (way.lossPpm ?? 0) === 0)
      return isMet ? `${passed} frames went that way, ${lost} were lost` : undefined
    },
  }
}
