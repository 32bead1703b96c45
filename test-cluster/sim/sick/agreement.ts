// Asks every node for the cluster's health, and checks that all give the same answer (HEALTH-3).

import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { SchedulerError } from '#engine/kernel/errors'
import type { Scene } from '../scene.ts'
import type { VirtualMachine } from '../virtual-machine.ts'

/**
 * Answers take different times, so a part that changes meanwhile can make them differ. A difference
 * that is caused by the answering node shows in every round.
 */
const roundsMax = 3

export async function checkAgreement(scene: Scene): Promise<void> {
  for (let round = 1; ; round += 1) {
    // A node that is cut off cannot know better, and tells its callers to ask another.
    const asked = scene.cluster.machines.filter(
      ({ process }) => process?.node?.health.isCutOff === false,
    )
    const answers = await Promise.all(asked.map((machine) => readHealth(scene, machine)))
    if (answers.every((answer) => isDeepStrictEqual(answer, answers[0]))) return
    const lines = asked.map(({ name }, at) => `${name} says: ${answers[at]?.join('; ')}`)
    assert.ok(round < roundsMax, `the nodes disagree about their health:\n${lines.join('\n')}`)
    await scene.pass(0.7)
  }
}

/** Leaves out the findings' messages, which contain measurements. */
async function readHealth({ cluster }: Scene, machine: VirtualMachine): Promise<string[]> {
  const status = await cluster.tryCall('ClusterService/GetClusterStatus', {}, undefined, [machine])
  if (status instanceof SchedulerError) throw status
  const findings = status.findings.map(
    ({ kind, nodeId, subject, severity }) => `${severity} ${kind} ${nodeId} ${subject}`,
  )
  return [status.health, status.faultTolerance?.summary ?? '', ...findings]
}
