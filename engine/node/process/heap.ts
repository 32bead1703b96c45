// Tunes V8's garbage collector and compilers for short pauses and low CPU use. These flags do not
// cap memory, which is the job of kernel/memory-plan.ts. A "peak" is a time when many
// tasks are due at once, and a "scavenge" is a collection of V8's young generation.

import { availableParallelism } from 'node:os'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { measureMemory } from 'node:vm'
import { type MemoryPlan, readMemoryPlan, readSemiSpaceOption } from '#engine/kernel/memory-plan'
import { isCollecting } from './memory-use.ts'

/**
 * A node with the recommended 4 GiB has more than this. The kernel keeps some memory for itself,
 * and the heap gets half of the rest.
 */
const ample = { memoryBytes: 3.5 * 2 ** 30, heapBytes: 1.5 * 2 ** 30 } as const
/** A busy node fills about three: its main thread, its webhook thread and LevelDB's merges. */
const ampleCores = 4
/**
 * How much a thread should allocate between two scavenges. In a peak, that takes about as long as a
 * webhook does. With less, the objects of running attempts reach the old generation, and a peak
 * takes much longer. With more, each scavenge copies more objects while calls wait.
 */
const scavengeBytes = 16 * 2 ** 20

/**
 * Returns how far the heap may outgrow its live objects, in percent. A lower figure saves memory,
 * but brings more full collections, and each holds up calls. V8 never plans beyond its limit.
 */
function chooseHeapGrowth({ memoryBytes, isFrugal }: MemoryPlan): number {
  // With more, a peak to thousands of HTTPS hosts comes too close to a setting of 1 GiB.
  if (isFrugal) return 25
  const heapBytes = getHeapStatistics().heap_size_limit
  if (memoryBytes < ample.memoryBytes || heapBytes < ample.heapBytes) return 60
  return memoryBytes < 2 * ample.memoryBytes || heapBytes < 2 * ample.heapBytes ? 150 : 400
}

/** Returns how full a semi-space may get before it is scavenged, in percent. V8's default is 80. */
function chooseScavengeTrigger({ semiSpaceBytesMax }: MemoryPlan): number {
  if (semiSpaceBytesMax === Infinity) return 25
  return clamp(25, (100 * scavengeBytes) / readSemiSpaceOption(), 80)
}

function clamp(least: number, value: number, most: number): number {
  return Math.round(Math.max(least, Math.min(value, most)))
}

/** Sets V8's flags for the whole process. Call it before starting a node. */
export function tuneHeap(): void {
  const plan = readMemoryPlan()
  // By default, V8 starts a full collection for every 32 MiB of new buffers, which can be many
  // times a second while entries are replicated. This flag counts buffers as part of the heap.
  // A small node does without it. V8 limits that sum to twice the old generation, and a thread that
  // holds more payloads than that would collect without pause.
  if (!plan.isFrugal) setFlagsFromString('--external-memory-accounted-in-global-limit')
  // V8 allocates objects directly in the old generation if it expects them to live long. It wrongly
  // expects that of the temporary objects for writing records.
  setFlagsFromString('--no-allocation-site-pretenuring')
  setFlagsFromString(`--minor-gc-task-trigger=${chooseScavengeTrigger(plan)}`)
  setFlagsFromString(`--heap-growing-percent=${chooseHeapGrowth(plan)}`)
  if (availableParallelism() / plan.nodesOnMachine < ampleCores) restrainHelperThreads()
}

/**
 * Starts a full collection whose marking runs on V8's helper threads. Node offers that only as a
 * measurement, whereas `gc()` would stop the main thread for all of it.
 */
export function collectGarbage(): void {
  // V8 would finish the marking of a collection that is under way on the main thread, in one pause.
  if (isCollecting()) return
  // oxlint-disable-next-line typescript/unbound-method
  const { emitWarning } = process
  // Node would print that the function is experimental, between the lines of our log.
  process.emitWarning = () => {}
  try {
    void measureMemory({ execution: 'eager' })
  } finally {
    process.emitWarning = emitWarning
  }
}

/** Without spare cores, V8's helper threads take their time from the main thread. */
function restrainHelperThreads(): void {
  setFlagsFromString('--no-parallel-scavenge')
  // When a peak begins, V8 compiles hundreds of functions at once.
  setFlagsFromString('--concurrent-maglev-max-threads=1')
  // Much of that code runs only once per batch or API call. These flags make the optimizer wait for
  // 20,000 invocations instead of 3,000, and inline 200 bytes of bytecode instead of 920.
  setFlagsFromString('--invocation-count-for-turbofan=20000')
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200')
}
