// How this process's memory is collected.
// Owns: the settings that a node needs.  Does not: bound memory; limits do (docs/limits.md).
// External memory: V8 begins a full collection each time buffers outside its heap have grown by
// some 32 MiB. A node that replicates 100 MB/s passes many times that through sockets and the log,
// all of it short-lived: it collected 15 times a second, two thirds of its CPU. Accounted together
// with the heap, the same buffers trigger one collection in seconds (bench:raft, 1 KiB commands:
// 28 µs of CPU each without, 13 µs with it).
// Young objects: V8 wakes helper threads for each collection of at most 16 MiB, which is over
// before they have done much. Without them the main thread is no slower, and the life of a task
// costs the whole process 8 % less (bench: life).
// Old objects: where most objects of a line of code outlived a collection once, V8 puts all later
// ones among the old at once. What a record needs while it is written is gone a moment later, and
// a fifth of what was there was such garbage, in pages that had to be touched for the first time
// (bench: workers, 350 µs a task with it, 314 without).
// Pages that became empty: when little is allocated, V8 collects the heap to give memory back, and
// returns each unused page at once, which stops every thread of the process a moment each time.
// Replicas are in step, so three nodes did that together: for more than a second nothing answered,
// and shards changed their leader (bench: herd of a million). It still collects, and keeps pages.

import { setFlagsFromString } from 'node:v8'

/** To be called before anything else of a node. */
export function tuneHeap(): void {
  setFlagsFromString('--external-memory-accounted-in-global-limit')
  setFlagsFromString('--no-parallel-scavenge')
  setFlagsFromString('--no-allocation-site-pretenuring')
  setFlagsFromString('--no-memory-reducer-favors-memory')
}
