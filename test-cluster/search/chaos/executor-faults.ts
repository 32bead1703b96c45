// Derives from the faults of a chaos run when each node died or was cut off from a majority, for
// ../sim/checkers/repeats.ts.

import {
  type Connectivity,
  type ExecutorFaults,
  isCutOff,
} from '#test-cluster/sim/checkers/repeats'
import type { FaultRecord } from './recorder.ts'
import type { FaultType } from './scenario.ts'

type Effect = 'death' | 'stall' | 'starvation' | 'disk stall' | 'bad links' | 'none'

const effects: Readonly<Record<FaultType, Effect>> = {
  kill: 'death',
  restart: 'death',
  version: 'death',
  brokenDisk: 'death',
  power: 'death',
  damage: 'death',
  damageApart: 'death',
  lostDisk: 'death',
  stop: 'stall',
  starve: 'starvation',
  stalledDisk: 'disk stall',
  cut: 'bad links',
  isolate: 'bad links',
  flap: 'bad links',
  badLinks: 'bad links',
  churn: 'none',
  moves: 'none',
  clock: 'none',
  slowDisk: 'none',
}

const sampleEveryMs = 50

export type FaultSpan = Pick<FaultRecord, 'type' | 'nodes' | 'fromMs' | 'untilMs'>

export function deriveExecutorFaults(
  faults: readonly FaultSpan[],
  nodes: readonly number[],
): ExecutorFaults {
  return {
    // TCP loses no single calls. Bad links count as a cut.
    listLostCalls: () => [],
    hasDied: ({ node }, { fromMs, untilMs }) =>
      faults.some(
        (fault) =>
          effects[fault.type] === 'death' &&
          fault.nodes.includes(node) &&
          fault.fromMs <= untilMs &&
          fromMs <= fault.untilMs,
      ),
    measureCutOffMs: ({ node }, { fromMs, untilMs }) => {
      let totalMs = 0
      for (let ms = fromMs; ms < untilMs; ms += sampleEveryMs) {
        const active = faults.filter((fault) => fault.fromMs <= ms && ms < fault.untilMs)
        if (isCutOff(node, deriveConnectivity(active, nodes))) totalMs += sampleEveryMs
      }
      return totalMs
    },
  }
}

function deriveConnectivity(active: readonly FaultSpan[], voters: readonly number[]): Connectivity {
  const suffers = (node: number, ...kinds: Effect[]): boolean =>
    active.some(({ type, nodes }) => nodes.includes(node) && kinds.includes(effects[type]))
  const isIsolated = (node: number): boolean =>
    active.some(({ type, nodes }) => type === 'isolate' && nodes.includes(node))
  return {
    voters,
    canVote: (node) => !suffers(node, 'death', 'stall', 'disk stall'),
    isStalled: (node) => suffers(node, 'stall', 'starvation'),
    isOpen: (from, to) => !suffers(from, 'bad links') && !suffers(to, 'bad links'),
    isCut: (from, to) => isIsolated(from) !== isIsolated(to),
  }
}
