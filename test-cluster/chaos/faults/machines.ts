// Chaos faults of a machine: a wrong clock, a slow, full or broken disk, and a power failure.

import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ActiveFault } from '../faults.ts'
import type { DiskError, Machine } from '../machine.ts'
import type { Rig } from '../rig.ts'

/** A leader with a wrong clock must hand over its shards within this time, even under load. */
const handOverMsMax = 4_000
const lookEveryMs = 50
/** The delay of syncs just before a power failure. */
const lastSyncMs = 400
/** A clock with a smaller offset than this is not expected to cause a handover. */
const wrongMsMin = 500

const machinesOf = (rig: Rig, nodes: readonly number[]): Machine[] =>
  nodes.map((id) => rig.machineOf(id))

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
  const before = machines.map((machine) => machine.count('clockLies'))
  for (const machine of machines) machine.setClock({ aheadMs, ratePpm })
  const isAlone = nodes.length < rig.ids.length / 2
  const handedOver =
    isAlone && Math.abs(aheadMs) > wrongMsMin ? await awaitHandover(rig, nodes) : ''
  return {
    heal: async () => {
      for (const machine of machines) machine.setClock(correctClock)
      const lies = machines.map((machine, i) => machine.count('clockLies') - (before[i] ?? 0))
      const isSeen = lies.length > 0 && lies.every((count) => count > 0)
      return isSeen ? `read ${lies.join(', ')} times${handedOver}` : undefined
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
  let someoneIsFit = rig.isAnotherFit(nodes)
  while (ledNow() > 0 && recorder.nowMs() - sinceMs < handOverMsMax) {
    await delay(lookEveryMs)
    someoneIsFit &&= rig.isAnotherFit(nodes)
  }
  const tookMs = Math.round(recorder.nowMs() - sinceMs)
  if (ledNow() === 0) return `; it handed ${ledBefore} shards over within ${tookMs} ms`
  if (someoneIsFit) rig.reportViolation(`a wrong clock was no reason to hand over in ${tookMs} ms`)
  return `; it went on leading ${ledNow()} shards${someoneIsFit ? '' : ', all others being slow'}`
}

/** Each sync takes `syncMs` longer. If that is absent, syncs hang until the fault is healed. */
export async function slowDisk(
  rig: Rig,
  { nodes, syncMs }: { readonly nodes: readonly number[]; readonly syncMs?: number },
): Promise<ActiveFault> {
  const machines = machinesOf(rig, nodes)
  const before = machines.map((machine) => machine.count('syncsDelayed'))
  const disk = syncMs === undefined ? { isStalled: true } : { syncDelayMs: syncMs }
  for (const machine of machines) machine.setDisk(disk)
  return {
    heal: async () => {
      for (const machine of machines) machine.setDisk({})
      const slow = machines.map((machine, i) => machine.count('syncsDelayed') - (before[i] ?? 0))
      const isMet = slow.length > 0 && slow.every((count) => count > 0)
      const effect = syncMs === undefined ? 'hung' : `took ${syncMs} ms longer`
      return isMet ? `${slow.join(', ')} syncs ${effect}` : undefined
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
  { nodes }: { readonly nodes: readonly number[] },
): Promise<ActiveFault> {
  const processes = nodes.map((id) => rig.cluster.process(id))
  // Slow the syncs first, because a fast disk would have almost no unsynced writes to lose.
  for (const machine of machinesOf(rig, nodes)) machine.setDisk({ syncDelayMs: lastSyncMs })
  await delay(lastSyncMs / 2)
  await Promise.all(processes.map((process) => process.kill()))
  for (const machine of machinesOf(rig, nodes)) machine.setDisk({})
  const undone = processes.map(({ id, directory }) =>
    rig.machineOf(id).losePower(join(directory, 'data')),
  )
  return {
    heal: async () => {
      await rig.bringBack(nodes)
      const sum = undone.reduce((total, count) => total + count, 0)
      return sum > 0 ? `${undone.join(', ')} writes of nodes ${nodes.join(', ')} undone` : undefined
    },
  }
}
