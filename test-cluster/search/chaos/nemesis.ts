// The nemesis (Jepsen's term) injects a chaos scenario's faults at their scheduled times, heals
// them, and records whether each took effect.

import { setTimeout as delay } from 'node:timers/promises'
import { type ActiveFault, inflict } from './faults.ts'
import type { Direction } from './network.ts'
import type { FaultRecord } from './recorder.ts'
import type { Rig } from './rig.ts'
import type { Fault, Step } from './scenario.ts'
import { waitUntil } from './wait-until.ts'

const freeEveryMs = 50
const callsBetweenFaultsMin = 20

export async function play(
  rig: Rig,
  { steps, isInTurn }: { readonly steps: readonly Step[]; readonly isInTurn: boolean },
): Promise<void> {
  const beganMs = rig.recorder.nowMs()
  const sinceMs = (): number => rig.recorder.nowMs() - beganMs
  const strikeAt = async ({ atMs, lastsMs, fault }: Step, lateMs = 0): Promise<void> => {
    const wanted = rig.recorder.answeredCount + callsBetweenFaultsMin
    await delay(Math.max(0, atMs + lateMs - sinceMs()))
    // Each fault must meet a cluster at work, however long that has taken to recover.
    if (isInTurn && !(await waitUntil(() => rig.recorder.answeredCount >= wanted))) {
      rig.reportViolation('the cluster answers too few calls, although no fault is active')
    }
    await strike(rig, fault, lastsMs)
  }
  if (!isInTurn) {
    await Promise.all(steps.map((step) => strikeAt(step)))
    return
  }
  // A fault that takes longer than planned delays all later steps.
  let lateMs = 0
  for (const step of steps) {
    await strikeAt(step, lateMs)
    lateMs = Math.max(lateMs, sinceMs() - step.atMs - step.lastsMs)
  }
}

/** Chooses the fault's targets, and waits while other faults occupy all of them. */
async function chooseVictims(rig: Rig, fault: Fault): Promise<readonly number[]> {
  if (fault.type === 'churn' || fault.type === 'moves') return []
  if (fault.type === 'cut') return [...new Set(fault.directions.flat())]
  for (;;) {
    const nodes = rig.resolveTargets(fault.who)
    if (nodes.length > 0) return nodes
    await delay(freeEveryMs)
  }
}

async function strike(rig: Rig, fault: Fault, lastsMs: number): Promise<void> {
  const { recorder } = rig
  const nodes = await chooseVictims(rig, fault)
  // The nodes at the ends of a cut link remain available to other faults.
  const reserved = fault.type === 'cut' ? [] : nodes
  for (const node of reserved) rig.faulty.add(node)
  const what = describeFault(fault)
  recorder.say('nemesis', what)
  const fromMs = recorder.nowMs()
  const untilMs = Number.POSITIVE_INFINITY
  const record: FaultRecord = { type: fault.type, what, nodes, fromMs, untilMs, proof: undefined }
  recorder.faults.push(record)
  const active: ActiveFault = await inflict(rig, { ...fault, nodes })
  await delay(lastsMs)
  if (active.isMet !== undefined) await waitUntil(active.isMet)
  record.proof = await active.heal()
  record.untilMs = recorder.nowMs()
  for (const node of reserved) rig.faulty.delete(node)
  recorder.write('fault', record)
  recorder.say('nemesis', `${what} is over: ${record.proof ?? 'NOTHING shows that it took effect'}`)
}

export function describeFault({ type, ...more }: Fault): string {
  const details = Object.entries(more).map(([name, value]: readonly [string, unknown]) => {
    if (name === 'who') return typeof value === 'number' ? `node ${value}` : value
    if (name === 'directions') return (value as Direction[]).map((way) => way.join('→')).join(' ')
    if (typeof value === 'string') return value
    return `${name} ${JSON.stringify(value)}`
  })
  return [type, ...details].join(' ')
}
