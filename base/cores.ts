// Recognizes a small machine, since some settings of V8 and malloc suit only those.

import { availableParallelism } from 'node:os'

/** A busy node fills about three: its main thread, its webhook thread and LevelDB's merges. */
const ampleCoresPerNode = 4

/** Returns whether a helper thread can usually run without taking a core from a busy node. */
export function hasSpareCores(nodesOnMachine = 1): boolean {
  return availableParallelism() >= ampleCoresPerNode * nodesOnMachine
}
