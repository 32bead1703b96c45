// Counts the preferred leaders of each node and machine, to spread them evenly (TOPOLOGY-2). A
// machine's fair share grows with its number of nodes, because each has its own main thread.

import { hostOf, type PlacedNode } from './topology.ts'

interface Machine {
  readonly nodeCount: number
  led: number
}

export class LeaderCounts {
  readonly #nodes = new Map<number, { readonly machine: Machine; led: number }>()

  constructor(nodes: readonly PlacedNode[]) {
    for (const together of Map.groupBy(nodes, hostOf).values()) {
      const machine = { nodeCount: together.length, led: 0 }
      for (const { id } of together) this.#nodes.set(id, { machine, led: 0 })
    }
  }

  add(id: number, count: 1 | -1): void {
    const node = this.#nodes.get(id)
    if (node === undefined) return
    node.led += count
    node.machine.led += count
  }

  /**
   * Returns a negative number if node `a` should get one more leader rather than `b`. No node gets
   * two more than another for its machine's sake, because the busiest thread limits the cluster.
   * Each term compares the growth of a sum of squares, so changes for the better come to an end.
   */
  compare(a: number, b: number): number {
    const [one, other] = [this.#nodes.get(a), this.#nodes.get(b)]
    if (one === undefined || other === undefined) return 0
    const cost = ({ led, nodeCount }: Machine): number => (2 * led + 1) / nodeCount
    return one.led - other.led || cost(one.machine) - cost(other.machine)
  }
}
