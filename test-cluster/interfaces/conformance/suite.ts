// The conformance suite: runs every case against one driver, as subtests.

import type { TestContext } from 'node:test'
import { connectionCases } from './bad-day-connection-cases.ts'
import { callCases } from './call-cases.ts'
import type { DriverOptions, DriverProcess } from './driver-process.ts'
import type { RealNode } from './real-node.ts'
import { receiverCases } from './receiver-cases.ts'
import { retryCases } from './retry-cases.ts'
import { type Case, Session } from './session.ts'
import { workerCases } from './worker-cases.ts'

/**
 * The worker cases come first, so that the others can run while those wait for leases to expire.
 */
export const cases: readonly Case[] = [
  ...workerCases,
  ...connectionCases,
  ...retryCases,
  ...callCases,
  ...receiverCases,
]

/** The environment variable CASES selects the cases whose names contain it. */
export async function runConformance(
  t: TestContext,
  real: RealNode,
  driver: DriverProcess,
  lacks: DriverOptions['lacks'] = [],
): Promise<void> {
  const chosen = cases
    .filter(({ needs }) => needs === undefined || !lacks.includes(needs))
    .filter(({ name }) => name.includes(process.env['CASES'] ?? ''))
  await Promise.all(chosen.map((one) => t.test(one.name, () => Session.run(one, real, driver))))
}
