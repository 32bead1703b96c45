// Maps each kind of fault in the chaos tests to the function that injects it. nemesis.ts decides
// when they run.

import { damage, damageApart, lostDisk } from './faults/files.ts'
import { churn } from './faults/leaders.ts'
import { badLinks, cutDirections, flap, isolate } from './faults/links.ts'
import { brokenDisk, clock, power, slowDisk } from './faults/machines.ts'
import { kill, restart, starve, stop, version } from './faults/processes.ts'
import { moves } from './faults/replicas.ts'
import type { Rig } from './rig.ts'
import type { Fault, FaultType } from './scenario.ts'

export interface ActiveFault {
  /** The fault is prolonged while this is false, because a busy node may be slow to meet it. */
  readonly isMet?: () => boolean | Promise<boolean>
  /** Ends the fault. Returns evidence that it took effect, or undefined if there is none. */
  readonly heal: () => Promise<string | undefined>
}

/** The nodes that a fault targets. No other fault picks them until it has ended. */
interface FaultTargets {
  readonly nodes: readonly number[]
}

type Inflict<T extends FaultType> = (
  rig: Rig,
  fault: Extract<Fault, { readonly type: T }> & FaultTargets,
) => Promise<ActiveFault>

const table: { readonly [T in FaultType]: Inflict<T> } = {
  kill,
  stop,
  restart,
  version,
  cut: cutDirections,
  isolate,
  flap,
  badLinks,
  starve,
  churn,
  moves,
  clock,
  slowDisk,
  stalledDisk: slowDisk,
  brokenDisk,
  power,
  damage,
  damageApart,
  lostDisk,
}

export function inflict(rig: Rig, fault: Fault & FaultTargets): Promise<ActiveFault> {
  const act = table[fault.type] as (rig: Rig, fault: Fault & FaultTargets) => Promise<ActiveFault>
  return act(rig, fault)
}
