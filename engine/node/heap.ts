// Settings of V8's garbage collector and compilers. They do not bound memory; named limits do.

import { availableParallelism } from 'node:os'
import { setFlagsFromString } from 'node:v8'

/** Call before starting a node. */
export function tuneHeap(): void {
  // V8 starts a full collection per 32 MiB of new buffers: at 100 MB/s of replication, 15 a second
  // and two thirds of the CPU. Counted with the heap, they cause one every few seconds (Raft alone,
  // 1 KiB commands: 13 µs of CPU each instead of 28).
  setFlagsFromString('--external-memory-accounted-in-global-limit')
  // A scavenge ends before helper threads can contribute. Without them the main
  // thread is no slower and a task costs the process 8 % less (bench: life).
  setFlagsFromString('--no-parallel-scavenge')
  // Pretenuring put the short-lived objects of record writes into fresh old-space pages, a fifth of
  // that space (bench: workers, 314 µs a task instead of 350).
  setFlagsFromString('--no-allocation-site-pretenuring')
  // When idle, V8 unmaps free pages one by one, pausing all threads each time. Replicas did so in
  // step, stalled for over a second and lost leaderships (bench: burst of a million).
  setFlagsFromString('--no-memory-reducer-favors-memory')
  // V8 sizes the young generation by the machine's memory, up to 64 MiB. In a peak much of it
  // survives, and scavenging all of it stopped calls for 30 to 100 ms. Scavenging it when it is a
  // quarter full makes the pauses short, and leaves the other pages untouched (bench: midnight).
  setFlagsFromString('--minor-gc-task-trigger=25')
  // When a peak begins, V8 compiles hundreds of functions. By default its helper threads then take
  // most of a small machine from the thread that serves calls.
  const helperCount = Math.min(Math.ceil(availableParallelism() / 4), 4)
  setFlagsFromString(`--concurrent-turbofan-max-threads=${helperCount}`)
  setFlagsFromString(`--concurrent-maglev-max-threads=${helperCount}`)
  setFlagsFromString(`--concurrent-marking-max-worker-num=${helperCount}`)
  // The optimizing compiler took a tenth of the CPU of a peak, much of it for code that runs only
  // once per round or call. It now waits for 20,000 calls instead of 3,000, and inlines 200 bytes
  // instead of 920. Either change alone saved a third of the helper threads' time.
  setFlagsFromString('--invocation-count-for-turbofan=20000')
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=200')
}
