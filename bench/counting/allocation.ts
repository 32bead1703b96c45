// Measures how much memory a piece of code allocates, regardless of garbage collections in between.

import { GCProfiler } from 'node:v8'

interface Heap {
  readonly usedHeapSize: number
  readonly externalMemory: number
}

const totalBytes = ({ usedHeapSize, externalMemory }: Heap): number => usedHeapSize + externalMemory

/**
 * Returns the bytes that `act` allocates on and off the heap, by adding back what each collection
 * freed.
 */
export function allocatedBytes(act: () => void): number {
  const stop = startCounting()
  act()
  return stop()
}

/** Starts to count allocations. The function that it returns stops, and gives their bytes. */
export function startCounting(): () => number {
  const profiler = new GCProfiler()
  const used = (): number => {
    const { heapUsed, external } = process.memoryUsage()
    return heapUsed + external
  }
  profiler.start()
  const before = used()
  return () => {
    const grown = used() - before
    const { statistics } = profiler.stop()
    const freed = statistics.map(
      ({ beforeGC, afterGC }) =>
        totalBytes(beforeGC.heapStatistics) - totalBytes(afterGC.heapStatistics),
    )
    return freed.reduce((sum, bytes) => sum + bytes, grown)
  }
}
