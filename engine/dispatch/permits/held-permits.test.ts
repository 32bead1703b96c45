// Checks what happens after a bug has moved a permit against its table of transitions. A failure
// means that such a bug stops the node, refunds a token twice, or goes unnoticed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { HeldPermits } from './held-permits.ts'
import type { OfferedPermit } from './permit.ts'
import { PermitRig, queueScope, rate } from './testing/permit-rig.ts'

type Step = (held: HeldPermits, permit: OfferedPermit) => void

const giveBack: Step = (held, permit) => held.giveBack(permit)
const reserve: Step = (held, permit) => held.reserve(permit, 'default/a1')
const spend: Step = (held) => held.spend('default/a1')
const settle: Step = (held) => held.settle()

for (const [transition, steps, refunds] of [
  ['returned to returned', [giveBack, giveBack], { [queueScope]: 1 }],
  ['returned to reserved', [giveBack, reserve], { [queueScope]: 1 }],
  ['reserved to reserved', [reserve, reserve], {}],
  ['spent to returned', [reserve, spend, giveBack, settle], {}],
  ['settled to returned', [reserve, spend, settle, giveBack], {}],
] as const) {
  test(`a permit does not go from ${transition}, and the next audit says so`, async () => {
    const rig = await PermitRig.start({ queue: rate })
    rig.create('a1', { handler: 'job' })
    await rig.runPass()
    await rig.order('a1')
    await rig.grant(1)
    const [permit] = rig.permits.held.unspent
    assert.equal(permit?.type, 'offered')
    for (const step of steps) step(rig.permits.held, permit)
    await rig.clock.pass(10)
    assert.deepEqual(rig.coordinator.refunds, refunds)
    assert.throws(() => rig.limits.audit(false), new RegExp(`DISPATCH-2: .*"${transition}"`))
  })
}
