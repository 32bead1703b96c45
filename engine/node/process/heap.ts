// Tunes V8's garbage collector and compilers for short pauses and low CPU use. These flags do not
// cap memory, which is bounded by the limits of each cache and buffer. A "peak" is a time when many
// tasks are due at once, and a "scavenge" is a collection of V8's young generation.

import { availableParallelism, totalmem } from 'node:os'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'

/**
 * A node with the recommended 4 GiB has more than this. The kernel keeps some memory for itself,
 * and the heap gets half of the rest.
 */
const ample = { memoryBytes: 3.5 * 2 ** 30, heapBytes: 1.5 * 2 ** 30 } as const

let nodesOnMachine = 1

/** Declares how many nodes share the memory. Call it before anything is sized. */
export function shareMemory(nodeCount: number): void {
  nodesOnMachine = nodeCount
}

/** Returns this node's share of the machine's memory, or of its container's lower limit. */
export function readMemoryBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity) / nodesOnMachine
}

function isMemoryScarce(): boolean {
  const memoryBytes = readMemoryBytes()
  return memoryBytes < ample.memoryBytes || getHeapStatistics().heap_size_limit < ample.heapBytes
}

/** Sets V8's flags for the whole process. Call it before starting a node. */
export function tuneHeap(): void {
  // By default, V8 starts a full collection for every 32 MiB of new buffers. While replicating 100
  // MB/s, we measured 15 collections a second, which took two thirds of the CPU. This flag counts
  // buffers as part of the heap, so they cause a collection only every few seconds. In a benchmark
  // of Raft alone, a 1 KiB command then costs 13 µs of CPU instead of 28.
  setFlagsFromString('--external-memory-accounted-in-global-limit')
  // Our scavenges end before V8's helper threads can contribute. Without those threads, the main
  // thread is no slower, and a task costs 8 % less CPU in the `life` benchmark.
  setFlagsFromString('--no-parallel-scavenge')
  // V8 allocates objects directly in the old generation if it expects them to live long. It wrongly
  // expected that of the temporary objects for writing records, which filled a fifth of that
  // generation. With this turned off, a task costs 314 µs instead of 350 in the `workers`
  // benchmark.
  setFlagsFromString('--no-allocation-site-pretenuring')
  // By default, an idle V8 unmaps its free pages one by one, and pauses all threads each time.
  // After a burst of a million tasks, all nodes did so at once. They stalled for over a second,
  // which caused Raft elections. Node 26 no longer has the flag, and would print an error.
  if (process.versions.node.startsWith('24.'))
    setFlagsFromString('--no-memory-reducer-favors-memory')
  // V8 sizes the young generation by the machine's memory, up to 64 MiB. In a peak, many of its
  // objects are still alive and must be copied, so a scavenge held up API calls for 30 to 100 ms in
  // the `midnight` benchmark. Scavenging when the generation is a quarter full keeps the pauses
  // short, and leaves the rest of its memory untouched.
  setFlagsFromString('--minor-gc-task-trigger=25')
  // On a machine with much memory, V8 lets the heap grow to as much as four times its live objects
  // before it collects again. A lower limit saves memory, but each full collection holds up calls
  // for 100 to 500 ms on two busy cores. With 60 %, the `sustained` benchmark has one every seven
  // seconds, so that limit is only for machines with little memory.
  setFlagsFromString(`--heap-growing-percent=${isMemoryScarce() ? 60 : 150}`)
  // When a peak begins, V8 compiles hundreds of functions. On a small machine, its helper threads
  // would take most of the CPU from the main thread, so allow only one for every four cores.
  const helperCount = Math.min(Math.ceil(availableParallelism() / 4), 4)
  setFlagsFromString(`--concurrent-turbofan-max-threads=${helperCount}`)
  setFlagsFromString(`--concurrent-maglev-max-threads=${helperCount}`)
  setFlagsFromString(`--concurrent-marking-max-worker-num=${helperCount}`)
  // By default, the optimizing compiler takes a tenth of the CPU in a peak, much of it for code
  // that runs only once per batch or API call. These flags make it wait for 20,000 invocations
  // instead of 3,000, and inline 200 bytes of bytecode instead of 920. Either flag alone saved a
  // third of the helper threads' time.
  setFlagsFromString('--invocation-count-for-turbofan=20000')
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200')
}
