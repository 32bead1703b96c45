// Checks that the conformance suite rejects clients with deliberate bugs.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { DriverProcess } from '../conformance/driver-process.ts'
import { RealNode } from '../conformance/real-node.ts'
import { Session } from '../conformance/session.ts'
import { cases } from '../conformance/suite.ts'
import { faults } from '../conformance/wrong-clients.ts'

const folder = join(import.meta.dirname, '../conformance')
const args = ['--import', join(folder, 'wrong-clients.ts'), join(folder, 'typescript-driver.ts')]

test('the conformance suite fails a client that', async (t) => {
  const real = await RealNode.start(t)
  for (const [name, { foundBy }] of Object.entries(faults)) {
    await t.test(name, async (sub) => {
      const one = cases.find((each) => each.name.startsWith(foundBy))
      assert.ok(one !== undefined, `no case begins with "${foundBy}"`)
      const env = { WRONG_CLIENT: name }
      const driver = new DriverProcess({ command: process.execPath, args, env })
      sub.after(() => driver.close())
      // A driver that merely crashed would fail with another error.
      await assert.rejects(Session.run(one, real, driver), (error: Error) => {
        sub.diagnostic(error.message.split('\n')[0] ?? '')
        return error instanceof assert.AssertionError
      })
    })
  }
})
