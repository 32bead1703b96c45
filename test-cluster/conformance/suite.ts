// The conformance suite: runs every case against one driver, as subtests.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { callCases } from './call-cases.ts'
import { type DriverOptions, DriverProcess } from './driver-process.ts'
import { RealNode } from './real-node.ts'
import { receiverCases } from './receiver-cases.ts'
import { restartCases } from './restart-cases.ts'
import { retryCases } from './retry-cases.ts'
import { type Case, Session } from './session.ts'
import { workerCases } from './worker-cases.ts'

export type { DriverOptions }

/**
 * The worker cases come first, so that the others can run while those wait for leases to expire.
 */
export const cases: readonly Case[] = [
  ...workerCases,
  ...retryCases,
  ...callCases,
  ...receiverCases,
]

const concurrency = 8

/** The environment variable CASES selects the cases whose names contain it. */
export async function runConformance(t: TestContext, options: DriverOptions): Promise<void> {
  const driver = new DriverProcess(options)
  t.after(() => driver.close())
  const real = await RealNode.start(t)
  const runAll = async (group: TestContext, all: readonly Case[]): Promise<void> => {
    const chosen = all.filter(({ name }) => name.includes(process.env['CASES'] ?? ''))
    await Promise.all(
      chosen.map((one) => {
        const isLacking = options.lacks?.some((lack) => lack === one.needs) === true
        const skip = isLacking && `this client has no ${one.needs}`
        return group.test(one.name, { skip }, () => Session.run(one, real, driver))
      }),
    )
  }
  await t.test('with scripted faults', { concurrency }, (group) => runAll(group, cases))
  await t.test('with the real node killed', (group) => runAll(group, restartCases))
  assert.equal(await driver.close(), 0, 'the driver has to exit with 0 when its input ends')
}
