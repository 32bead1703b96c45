// Runs random sequences of outages, failovers and rule changes. A failure means that the last
// notification that a channel received is no longer true.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Notification } from '#engine/delivery/notifications/notification'
import * as fc from '#fast-check'
import { firstSeed } from '#seeds'
import { NotificationFixture, startEndpoint } from '#engine/api/testing/notification-fixture'
import { dispatchLimits } from '#engine/api/notifications/dispatch-limits'

const flips = ['problem', 'outage', 'shard', 'swap', 'disable'] as const
const step = fc.constantFrom(...flips, 'failover', 'evaluate', 'dispatch', 'round', 'round')

test('NOTIFY-2, NOTIFY-3: in the end, the last message of each channel is true', async (t) => {
  const f = await NotificationFixture.start(t)
  const other = await startEndpoint(t)
  await f.addChannel({ channelId: 'other', webhook: { url: other.url } })
  await f.addRule({ deadLetters: {} })
  const is = { problem: false, outage: false, shard: false, swap: false, disable: false }
  const flip = async (name: (typeof flips)[number]): Promise<void> => {
    is[name] = !is[name]
    f.isShardDown = is.shard
    f.endpoint.answer = other.answer = { status: is.outage ? 503 : 200 }
    if (name === 'problem') await (is.problem ? f.addDeadLetter('a') : f.removeTask('a'))
    if (name !== 'swap' && name !== 'disable') return
    const rule = { ruleId: 'r', channels: [is.swap ? 'other' : 'hook'], disabled: is.disable }
    await f.ask('UpdateNotificationRule', { rule, updateMask: { paths: ['channels', 'disabled'] } })
  }
  // Each run continues from the state that the one before has left.
  for (const steps of await fc.sample(fc.array(step, { minLength: 12 }), { numRuns: 40 })) {
    for (const name of steps) {
      if (name === 'failover') f.failOver()
      else if (name === 'round') await f.after(1_000)
      else if (name === 'evaluate' || name === 'dispatch') await f[name]()
      else await flip(name)
    }
    for (const fault of ['outage', 'shard'] as const) if (is[fault]) await flip(fault)
    for (let round = 0; round < 2; round += 1) await f.after(dispatchLimits.backoffMsMax)
    const believed = [f.endpoint, other].map(({ posted }) => {
      const last = posted.findLast(({ status }) => status === 200)
      return last !== undefined && (JSON.parse(last.body) as Notification).status === 'firing'
    })
    const fires = is.problem && !is.disable
    assert.deepEqual(
      believed,
      [fires && !is.swap, fires && is.swap],
      `seed: ${firstSeed} ${steps.join()}`,
    )
  }
})
