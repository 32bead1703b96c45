// What each kind of fault does to a cluster, how it ends, and what shows that it took effect.
// Owns: the table.  Does not: know when (nemesis.ts).

import { damage, damageApart, lostDisk } from './harms/files.ts'
import { churn } from './harms/leaders.ts'
import { badLinks, cutDirections, flap, isolate } from './harms/links.ts'
import { brokenDisk, clock, power, slowDisk } from './harms/machines.ts'
import { kill, restart, starve, stop, version } from './harms/processes.ts'
import { moves } from './harms/replicas.ts'
import type { Rig } from './rig.ts'
import type { Fault, FaultType } from './scenario.ts'

export interface Harm {
  /** Ends it. Answers with what shows that it took effect; undefined: nothing does. */
  readonly heal: () => Promise<string | undefined>
}

/** Those that are meant now; nothing else is done to them until it is over. */
interface Struck {
  readonly nodes: readonly number[]
}

type Inflict<T extends FaultType> = (
  rig: Rig,
  fault: Extract<Fault, { readonly type: T }> & Struck,
) => Promise<Harm>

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
  brokenDisk,
  power,
  damage,
  damageApart,
  lostDisk,
}

export function inflict(rig: Rig, fault: Fault & Struck): Promise<Harm> {
  const act = table[fault.type] as (rig: Rig, fault: Fault & Struck) => Promise<Harm>
  return act(rig, fault)
}
