// Chaos faults of a machine: a wrong clock, a slow, full or broken disk, and a power failure.

import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ActiveFault } from '../faults.ts'
import type { DiskError, Machine } from '../machine.ts'
import type { Rig } from '../rig.ts'
import { waitUntil } from '../wait-until.ts'

/** Syncs hang for this long before a power failure, so that a wrong acknowledgement can get out. */
const lastSyncMs = 200
/** A clock with a smaller offset than this is not expected to cause a handover. */
const wrongMsMin = 500

const machinesOf = (rig: Rig, nodes: readonly number[]): Machine[] =>
  nodes.map((id) => rig.machineOf(id))

/** Returns a function that counts, for each machine, how often it has met a fault since now. */
function startCounting(
  machines: readonly Machine[],
  field: 'clockLies' | 'syncsDelayed',
): () => number[] {
  const before = machines.map((machine) => machine.count(field))
  return () => machines.map((machine, i) => machine.count(field) - (before[i] ?? 0))
}

const correctClock = { aheadMs: 0, ratePpm: 0 }

export async function clock(
  rig: Rig,
  fault: {
    readonly nodes: readonly number[]
    readonly aheadMs?: number
    readonly ratePpm?: number
  },
): Promise<ActiveFault> {
  const { nodes, aheadMs = 0, ratePpm = 0 } = fault
  const machines = machinesOf(rig, nodes)
  const countLies = startCounting(machines, 'clockLies')
  const isMet = (): boolean => !countLies().includes(0)
  for (const machine of machines) machine.setClock({ aheadMs, ratePpm })
  const isAlone = nodes.length < rig.ids.length / 2
  const handedOver =
    isAlone && Math.abs(aheadMs) > wrongMsMin ? await awaitHandover(rig, nodes) : ''
  return {
    isMet,
    heal: async () => {
      for (const machine of machines) machine.setClock(correctClock)
      return isMet() ? `read ${countLies().join(', ')} times${handedOver}` : undefined
    },
  }
}

/**
 * Waits until the nodes with a wrong clock lead no shard (CLOCK-4), and describes how long that
 * took. They may keep their shards if all other nodes are slow or faulty.
 */
async function awaitHandover(rig: Rig, nodes: readonly number[]): Promise<string> {
  const { recorder } = rig
  const ledNow = (): number => nodes.flatMap((id) => rig.shardsLedBy(id)).length
  const ledBefore = ledNow()
  const sinceMs = recorder.nowMs()
  const isInTime = await waitUntil(() => ledNow() === 0 || !rig.isAnotherFit(nodes))
  const tookMs = Math.round(recorder.nowMs() - sinceMs)
  if (ledNow() === 0) return `; it handed ${ledBefore} shards over within ${tookMs} ms`
  if (!isInTime) rig.reportViolation(`a wrong clock was no reason to hand over in ${tookMs} ms`)
  return `; it went on leading ${ledNow()} shards${isInTime ? ', all others being slow' : ''}`
}

/** Each sync takes `syncMs` longer. If that is absent, syncs hang until the fault is healed. */
export async function slowDisk(
  rig: Rig,
  { nodes, syncMs }: { readonly nodes: readonly number[]; readonly syncMs?: number },
): Promise<ActiveFault> {
  const machines = machinesOf(rig, nodes)
  const countSyncs = startCounting(machines, 'syncsDelayed')
  const isMet = (): boolean => !countSyncs().includes(0)
  const disk = syncMs === undefined ? { isStalled: true } : { syncDelayMs: syncMs }
  for (const machine of machines) machine.setDisk(disk)
  return {
    isMet,
    heal: async () => {
      for (const machine of machines) machine.setDisk({})
      const effect = syncMs === undefined ? 'hung' : `took ${syncMs} ms longer`
      return isMet() ? `${countSyncs().join(', ')} syncs ${effect}` : undefined
    },
  }
}

/**
 * Makes syncs or writes fail, and waits for the nodes to exit. Healing repairs and restarts them.
 */
export async function brokenDisk(
  rig: Rig,
  fault: {
    readonly nodes: readonly number[]
    readonly syncError?: DiskError
    readonly writeError?: DiskError
  },
): Promise<ActiveFault> {
  const { nodes } = fault
  const machines = machinesOf(rig, nodes)
  const processes = nodes.map((id) => rig.cluster.process(id))
  for (const machine of machines) machine.setDisk(fault)
  const codes = await Promise.all(processes.map((process) => process.ended()))
  return {
    heal: async () => {
      for (const machine of machines) machine.setDisk({})
      await rig.bringBack(nodes)
      const isMet = codes.length > 0 && codes.every((code) => code === 1)
      return isMet ? `node ${nodes.join(', ')} met it and ended with 1` : undefined
    },
  }
}

/** Kills the nodes and discards their unsynced writes. */
export async function power(
  rig: Rig,
  { nodes, isRepeated }: { readonly nodes: readonly number[]; readonly isRepeated?: boolean },
): Promise<ActiveFault> {
  const processes = nodes.map((id) => rig.cluster.process(id))
  const machines = machinesOf(rig, nodes)
  const cutPower = async (): Promise<number[]> => {
    await Promise.all(processes.map((process) => process.kill()))
    for (const machine of machines) machine.setDisk({})
    return processes.map(({ id, directory }) =>
      rig.machineOf(id).losePower(join(directory, 'data')),
    )
  }
  // The syncs hang first, because a fast disk would have almost no unsynced writes to lose.
  const countSyncs = startCounting(machines, 'syncsDelayed')
  for (const machine of machines) machine.setDisk({ isStalled: true })
  await waitUntil(() => !countSyncs().includes(0))
  await delay(lastSyncMs)
  const undone = await cutPower()
  return {
    heal: async () => {
      if (isRepeated) {
        for (const process of processes) process.start()
        await Promise.any(processes.map((process) => process.event('recovered')))
        await cutPower()
      }
      await rig.bringBack(nodes)
      const sum = undone.reduce((total, count) => total + count, 0)
      return sum > 0 ? `${undone.join(', ')} writes of nodes ${nodes.join(', ')} undone` : undefined
    },
  }
}
