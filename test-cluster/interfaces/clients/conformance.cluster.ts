// Runs the conformance suite with each client. A failure means that a client loses or repeats work
// when the cluster has a fault, or that the suite overlooks a deliberate bug.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { checkRotation } from '../conformance/bad-day-rotation-case.ts'
import { programCases } from '../conformance/bad-day-program-cases.ts'
import { type Language, runProgramCases } from '../conformance/bad-day-program.ts'
import { type DriverOptions, DriverProcess } from '../conformance/driver-process.ts'
import { RealNode } from '../conformance/real-node.ts'
import { checkRestart } from '../conformance/restart-cases.ts'
import { Session } from '../conformance/session.ts'
import { cases, runConformance } from '../conformance/suite.ts'
import { faults } from '../conformance/wrong-clients.ts'
import { buildGoDriver, findPythonDriver, isChosen, typescriptDriver } from './drivers.ts'

const clients: Readonly<Record<string, (t: TestContext) => Promise<DriverOptions | undefined>>> = {
  typescript: () => Promise.resolve(typescriptDriver),
  'python (blocking)': (t) => findPythonDriver(t, 'blocking'),
  'python (asyncio)': (t) => findPythonDriver(t, 'asyncio'),
  go: buildGoDriver,
}

test('the conformance suite', async (t) => {
  const real = await RealNode.start(t)
  const drivers: DriverProcess[] = []
  t.after(() => Promise.all(drivers.map((driver) => driver.kill())))
  for (const [name, prepare] of Object.entries(clients).filter(([one]) => isChosen(one))) {
    await t.test(`${name} survives scripted faults`, { concurrency: 8 }, async (sub) => {
      const options = await prepare(sub)
      if (options === undefined) return
      const driver = new DriverProcess(options)
      drivers.push(driver)
      await runConformance(sub, real, driver, options.lacks)
    })
  }
  for (const [name, prepare] of Object.entries(clients).filter(([one]) => isChosen(one))) {
    await t.test(`${name} survives its user's program`, { concurrency: 3 }, async (sub) => {
      const options = await prepare(sub)
      const language = name.split(' ')[0] as Language
      if (options) await runProgramCases(sub, programCases, real, { ...options, language })
    })
  }
  await t.test('writes and results of an outage arrive after it', () => checkRestart(real, drivers))
  const rotation = 'running clients follow the rotation of a CA and of their certificates'
  if (rotation.includes(process.env['CASES'] ?? '')) {
    await t.test(rotation, (sub) => checkRotation(sub, drivers))
  }
  await t.test('each driver exits with 0 when its input ends', async () => {
    for (const driver of drivers) assert.equal(await driver.close(), 0)
  })
  if (!isChosen('typescript') || process.env['CASES'] !== undefined) return
  const hook = join(import.meta.dirname, '../conformance/wrong-clients.ts')
  const args = ['--import', hook, ...(typescriptDriver.args ?? [])]
  const wrongDrivers: DriverProcess[] = []
  t.after(() => Promise.all(wrongDrivers.map((driver) => driver.kill())))
  for (const [name, { foundBy, driver: at }] of Object.entries(faults)) {
    await t.test(`it rejects a client that ${name}`, async () => {
      const one = cases.find((each) => each.name.startsWith(foundBy))
      assert.ok(one !== undefined, `no case begins with "${foundBy}"`)
      const env = { WRONG_CLIENT: String(at) }
      const driver = (wrongDrivers[at] ??= new DriverProcess({ ...typescriptDriver, args, env }))
      // A driver that merely crashed would fail with another error.
      await assert.rejects(Session.run(one, real, driver), assert.AssertionError)
    })
  }
})
