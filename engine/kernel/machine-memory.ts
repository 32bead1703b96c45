// Finds out how much memory the operating system lets this process use.

import { totalmem } from 'node:os'

/** Returns the memory of the machine, or its container's lower limit. */
export function readMachineBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity)
}
