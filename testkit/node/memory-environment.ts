// The environment of a test cluster's node: it has no disk and no peers, and seeded randomness.

import type { Clock } from '#base/clock'
import { createPrng } from '#base/prng'
import type { PeerNetwork } from '#engine/cluster/transport/peer-network'
import type { NodeEnvironment } from '#engine/node/process/environment'
import type { LogStore } from '#raft/host/ports'
import { MemoryStateStore } from '#storage'

const seed = 1
/** Jitter is fixed at the middle of its range, so a retry waits exactly as its policy says. */
const jitter = 32_768
const keyBytes = 32

/** A log that stores nothing, since the node never restarts. It counts writes to show progress. */
export class CountingLog implements LogStore {
  writeCount = 0
  onWrite: () => void = () => {}
  readonly recovered = (): [] => []
  readonly damagedRaftGroups = (): [] => []

  async write(): Promise<void> {
    this.writeCount += 1
    this.onWrite()
  }

  release(): void {}

  async close(): Promise<void> {}
}

const noPeers: PeerNetwork = {
  start: () => {},
  listen: async () => {},
  setPeers: () => {},
  send: () => {},
  sendBeat: () => {},
  flush: () => {},
  sendSnapshot: async () => undefined,
  askSnapshot: async () => undefined,
  call: () => undefined,
  introduce: async () => undefined,
  traffic: () => ({ frames: 0, messages: 0, bytes: 0, dropped: 0 }),
  close: async () => {},
}

export function memoryEnvironment(parts: {
  readonly clock: Clock
  readonly log: LogStore
  readonly createExecutor: NodeEnvironment['createExecutor']
}): NodeEnvironment {
  const { clock, log, createExecutor } = parts
  const prng = createPrng(seed)
  return {
    clock,
    jitter,
    createExecutor,
    random: (from, until) => prng.range(from, until),
    openDirectory: async ({ path, clusterId, nodeId, nowMs }) => ({
      path,
      clusterId,
      nodeId,
      wal: path,
      state: path,
      metadataCopyFile: path,
      createdMs: nowMs,
      isNew: true,
      release: async () => {},
    }),
    openState: async () => new MemoryStateStore(),
    openLog: async () => log,
    measure: async () => ({ diskFreeBytes: 2 ** 40, diskUsedBytes: 0 }),
    connectPeers: () => noPeers,
    readKeyFile: () => Buffer.alloc(keyBytes).toString('base64'),
  }
}
