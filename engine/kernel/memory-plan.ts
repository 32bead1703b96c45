// Divides a node's memory among its heap, caches and buffers. The plan holds for the whole process.
//
// Without `node.memory`, the node takes its machine or container to be its own: V8 chooses the
// heap, and each cache has its usual size. With it, a fixed amount is set aside for the program,
// and everything else gets a share of the rest. The shares add up to more than the whole, because
// no load fills them all at once. So the setting is a size to plan for, and nothing enforces it.

import { getHeapStatistics } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { readMachineBytes } from './machine-memory.ts'
import { memoryBytesMin, parseMemory } from './memory-setting.ts'

const mebibyte = 2 ** 20
/** Node.js itself, compiled code, and the threads with their stacks and small heaps. */
const programBytes = 128 * mebibyte
/** V8's largest default. Its young generation takes three times this much of the heap's limit. */
const semiSpaceBytesMax = 64 * mebibyte
/** Below this, the node prefers to save memory where it could save CPU time instead. */
const ampleBytes = 2048 * mebibyte

export interface MemorySettings {
  readonly memory?: string | number | undefined
  readonly countOnMachine?: number | undefined
}

/** A limit is `Infinity` if the plan leaves the usual size of its cache or buffer in force. */
export interface MemoryPlan {
  /** The setting, or else this node's share of the machine or container, whichever is less. */
  readonly memoryBytes: number
  readonly nodesOnMachine: number
  /** The sizes that V8 should start with. They apply to the heap of each thread. */
  readonly oldSpaceBytesMax: number
  readonly semiSpaceBytesMax: number
  /** Whether to do without huge pages and spare heap, which are faster but take more memory. */
  readonly isFrugal: boolean
  /** The memory from which the lists of due tasks take their shares (shard/backlog-budget.ts). */
  readonly backlogBytes: number
  /** LevelDB's memtable. There are two of them while one is written to disk. */
  readonly writeBufferBytesMax: number
  readonly blockCacheBytesMax: number
  /** The indexes and filters of LevelDB's open tables. */
  readonly openTableBytesMax: number
  /**
   * The tables that LevelDB maps into memory. The kernel can reclaim those pages, but counts them
   * as the process's own. A limit makes tables small, which would slow down a large store.
   */
  readonly mappedTableBytesMax: number
  /** The decoded tasks that all replicas cache. */
  readonly cachedTaskBytesMax: number
  /** Each cache whose misses take microseconds, such as that of parsed URLs. */
  readonly cheapCacheBytesMax: number
  /** Each cache whose misses cost more: a request, a signature check or a compilation. */
  readonly costlyCacheBytesMax: number
  /** The rows that were read for calls. */
  readonly demandRowBytesMax: number
  /** Each tier of the activity history. */
  readonly historyTierBytesMax: number
  /** The log entries of all Raft groups that wait for the continuous backup. */
  readonly unarchivedBytesMax: number
  /** The log entries of all Raft groups that are kept for followers which lag. */
  readonly laggingLogBytesMax: number
  /**
   * The log entries that one Raft group keeps for a follower which receives a snapshot. A node
   * sends two at a time. With less, the transfer of a busy shard would start again more often.
   */
  readonly catchUpLogBytesMax: number
}

export function computeMemoryPlan(settings: MemorySettings, machineBytes: number): MemoryPlan {
  const { memory, countOnMachine: nodesOnMachine = 1 } = settings
  const isStated = memory !== undefined
  const memoryBytes = Math.min(
    machineBytes / nodesOnMachine,
    isStated ? parseMemory(memory) : Infinity,
  )
  // A container may be even smaller than the smallest setting, but a smaller heap would not work.
  const restBytes = Math.max(memoryBytes, memoryBytesMin) - programBytes
  const share = (divisor: number): number => (isStated ? Math.floor(restBytes / divisor) : Infinity)
  // V8 would size the heap of a node that shares its machine as if the process were alone.
  const unstatedHeapBytes = nodesOnMachine > 1 ? memoryBytes / 2 : Infinity
  const isFrugal = isStated && memoryBytes < ampleBytes
  return {
    memoryBytes,
    nodesOnMachine,
    oldSpaceBytesMax: isStated ? share(2) : unstatedHeapBytes,
    // V8 rounds a semi-space up to a power of two. This share gives 16 MiB to a node with 1 GiB.
    semiSpaceBytesMax: isStated
      ? Math.min(semiSpaceBytesMax, 2 ** Math.floor(Math.log2(share(56))))
      : Infinity,
    isFrugal,
    backlogBytes: isStated ? share(2) : memoryBytes,
    writeBufferBytesMax: share(32),
    blockCacheBytesMax: share(64),
    openTableBytesMax: share(8),
    mappedTableBytesMax: isFrugal ? share(6) : Infinity,
    cachedTaskBytesMax: share(32),
    cheapCacheBytesMax: share(256),
    costlyCacheBytesMax: share(48),
    demandRowBytesMax: share(64),
    historyTierBytesMax: share(64),
    unarchivedBytesMax: share(8),
    laggingLogBytesMax: share(8),
    catchUpLogBytesMax: share(12),
  }
}

/** A worker thread has its own copy of this module, and inherits the settings under this key. */
const settingsKey = 'schedd memory settings'
let settingsInForce = (getEnvironmentData(settingsKey) ?? {}) as MemorySettings
let plan: MemoryPlan | undefined

/** Makes the plan of this process. Call it before anything is sized. */
export function planMemory(settings: MemorySettings): MemoryPlan {
  settingsInForce = { memory: settings.memory, countOnMachine: settings.countOnMachine }
  setEnvironmentData(settingsKey, settingsInForce)
  plan = undefined
  return readMemoryPlan()
}

export function readMemoryPlan(): MemoryPlan {
  plan ??= computeMemoryPlan(settingsInForce, readMachineBytes())
  return plan
}

/** Returns the limit for long-lived objects that V8 was started with, or `Infinity`. */
export function readOldSpaceOption(): number {
  return readSizeOption(/--max.old.space.size=(\d+)/g)
}

/** Returns the limit for a semi-space that V8 was started with, or `Infinity`. */
export function readSemiSpaceOption(): number {
  return readSizeOption(/--max.semi.space.size=(\d+)/g)
}

function readSizeOption(pattern: RegExp): number {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  return Number([...options.matchAll(pattern)].at(-1)?.[1]) * mebibyte || Infinity
}

/** Returns the size of the heap from which the caches of JavaScript objects take their shares. */
export function readHeapBytes(): number {
  const { heap_size_limit: limit } = getHeapStatistics()
  // V8's limit includes the young generation, which long-lived objects cannot use.
  const estimate = Math.max(limit - 3 * semiSpaceBytesMax, limit / 4)
  if (settingsInForce.memory === undefined) return estimate
  const chosen = readOldSpaceOption()
  return chosen < Infinity ? chosen : Math.min(estimate, readMemoryPlan().oldSpaceBytesMax)
}
