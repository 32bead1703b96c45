// Corrects the heap of a node without `node.memory`. V8 sizes that heap from the limit that Node.js
// reports, which may be a soft limit, or miss a parent cgroup's (engine/kernel/machine-memory.ts).

import { totalmem } from 'node:os'
import type { setupTools } from '#engine'

const [mebibyte, gibibyte] = [2 ** 20, 2 ** 30]
const oldSpaceBytesMin = 256 * mebibyte

/** Adds the sizes that V8 would have chosen for the true limit, unless it has seen that limit. */
export function correctDefaultHeap(
  plan: setupTools.MemoryPlan,
  machineBytes: number,
  reportedBytes: number = Math.min(totalmem(), process.constrainedMemory() || Infinity),
): setupTools.MemoryPlan {
  if (machineBytes === reportedBytes) return plan
  // V8's ceiling doubles at 15 GiB. A parent's limit just below that must not halve a heap that
  // fits into it, so the larger figure chooses the ceiling.
  const ceilingBytes = (Math.max(machineBytes, reportedBytes) < 15 * gibibyte ? 2 : 4) * gibibyte
  const oldBytes = Math.max(oldSpaceBytesMin, Math.min(machineBytes / 2, ceilingBytes))
  const semiBytes = oldBytes > oldSpaceBytesMin ? Math.min(oldBytes / 32, 64 * mebibyte) : mebibyte
  return {
    ...plan,
    // The plan has a lower figure if several nodes share the machine.
    oldSpaceBytesMax: Math.min(plan.oldSpaceBytesMax, oldBytes),
    semiSpaceBytesMax: semiBytes,
  }
}
