// Finds ports for the commands that take only a first port, and derive the others from it.

import { freePorts } from '#engine/kernel/free-ports'

/** Returns `count` consecutive free ports. `freePorts` leaves a gap after every 31. */
export async function freePortRange(count: number): Promise<number[]> {
  let range: number[] = []
  while (range.length < count) {
    const [port = 0] = await freePorts(1)
    range = range.at(-1) === port - 1 ? [...range, port] : [port]
  }
  return range
}
