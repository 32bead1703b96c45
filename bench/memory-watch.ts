// Finds the largest memory that a system's processes hold during a run, for schedd and peers alike.
//
// It samples the kernel's counters of resident memory, which takes microseconds. The proportional
// set size (PSS) would count shared pages only once, but the kernel computes it by walking a
// process's page tables under a lock, which would disturb the run.

import type { Figure } from './distribution.ts'
import { listChildProcesses, peakBytes, pssBytes, residentBytes } from './process-usage.ts'

const sampleIntervalMs = 200

export interface LargestMemory {
  /** The most that all processes held at one time. */
  readonly totalBytes: number
  /** The most that any one of them held. The kernel tracks this, so it misses no short spike. */
  readonly processBytes: number
}

export class MemoryWatch {
  readonly #listPids: () => readonly number[]
  readonly #sampler: NodeJS.Timeout
  #totalBytes = 0
  #processBytes = 0

  /** `listPids` is called for each sample, so the watch follows processes that are restarted. */
  constructor(listPids: () => readonly number[]) {
    this.#listPids = listPids
    this.#sampler = setInterval(() => this.sample(), sampleIntervalMs).unref()
  }

  /** Returns the resident memory of all processes at this moment. */
  sample(): number {
    const pids = this.#listPids()
    const totalBytes = sum(pids.map(residentBytes))
    this.#totalBytes = Math.max(this.#totalBytes, totalBytes)
    this.#processBytes = Math.max(this.#processBytes, ...pids.map(peakBytes))
    return totalBytes
  }

  /**
   * Returns the largest memory so far. Call it between measurements. The samples leave out child
   * processes, such as PostgreSQL's backends, because those share most of their pages. So if there
   * are any, their family's PSS at this moment counts as one more sample.
   */
  readLargest(): LargestMemory {
    this.sample()
    const pids = this.#listPids()
    const children = pids.flatMap(listChildProcesses)
    const familyBytes = children.length > 0 ? sum([...pids, ...children].map(pssBytes)) : 0
    const processBytes = this.#processBytes
    return { totalBytes: Math.max(this.#totalBytes, familyBytes, processBytes), processBytes }
  }

  stop(): void {
    clearInterval(this.#sampler)
  }
}

export function buildMemoryFigures({ totalBytes, processBytes }: LargestMemory): Figure[] {
  return [
    { name: 'memory', value: totalBytes / 2 ** 20, unit: 'MiB' },
    { name: 'memory of the largest process', value: processBytes / 2 ** 20, unit: 'MiB' },
  ]
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
