// Chaos faults that kill, pause, starve or restart node processes.

import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { ActiveFault } from '../faults.ts'
import type { Rig } from '../rig.ts'
import type { Version } from '../scenario.ts'

interface TargetNodes {
  readonly nodes: readonly number[]
}

const formatNodes = (nodes: readonly number[]): string =>
  `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`

export async function kill(rig: Rig, { nodes }: TargetNodes): Promise<ActiveFault> {
  const led = nodes.flatMap((id) => rig.shardsLedBy(id)).length
  const processes = nodes.map((id) => rig.cluster.process(id))
  const ends = await Promise.all(
    processes.map(async (process) => {
      process.signal('SIGKILL')
      return await process.ended()
    }),
  )
  return {
    heal: async () => {
      await rig.bringBack(nodes)
      const isKilled = ends.length > 0 && ends.every((end) => end === 'SIGKILL')
      return isKilled ? `${formatNodes(nodes)} ended by SIGKILL, leading ${led} shards` : undefined
    },
  }
}

/** Reads a process's state from /proc. `T` means that it was stopped by a signal. */
const readProcessState = (pid: number | undefined): string =>
  /\) (\w)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1] ?? ''

export async function stop(rig: Rig, { nodes }: TargetNodes): Promise<ActiveFault> {
  const led = nodes.flatMap((id) => rig.shardsLedBy(id)).length
  const processes = nodes.map((id) => rig.cluster.process(id))
  for (const process of processes) process.signal('SIGSTOP')
  return {
    heal: async () => {
      const states = processes.map(({ pid }) => readProcessState(pid))
      for (const process of processes) process.signal('SIGCONT')
      const stoodStill = states.length > 0 && states.every((state) => state === 'T')
      return stoodStill
        ? `${formatNodes(nodes)} stood still, leading ${led} shards before`
        : undefined
    },
  }
}

export async function restart(rig: Rig, { nodes }: TargetNodes): Promise<ActiveFault> {
  const processes = nodes.map((id) => rig.cluster.process(id))
  const codes = await Promise.all(processes.map((process) => process.stop()))
  const back = rig.bringBack(nodes)
  return {
    heal: async () => {
      await back
      const isOrderly = codes.length > 0 && codes.every((code) => code === 0)
      return isOrderly ? `${formatNodes(nodes)} ended with 0 and was ready again` : undefined
    },
  }
}

export async function version(
  rig: Rig,
  { nodes, version }: { readonly nodes: readonly number[]; readonly version: Version },
): Promise<ActiveFault> {
  for (const id of nodes) rig.versions.set(id, version)
  const active = await restart(rig, { nodes })
  return {
    heal: async () => {
      const proof = await active.heal()
      return proof && `${proof}, as the ${version} version`
    },
  }
}

const sliceMs = 10

/** Simulates an overloaded machine by letting the nodes run only in short slices. */
export async function starve(
  rig: Rig,
  { nodes, share }: { readonly nodes: readonly number[]; readonly share: number },
): Promise<ActiveFault> {
  const processes = nodes.map((id) => rig.cluster.process(id))
  let isOver = false
  let pauses = 0
  const pausing = (async () => {
    while (!isOver) {
      for (const process of processes) process.signal('SIGSTOP')
      await delay(sliceMs / share - sliceMs)
      for (const process of processes) process.signal('SIGCONT')
      pauses += 1
      await delay(sliceMs)
    }
  })()
  return {
    heal: async () => {
      isOver = true
      await pausing
      const isMet = pauses > 0 && processes.length > 0
      return isMet ? `${formatNodes(nodes)} stood still ${pauses} times` : undefined
    },
  }
}
