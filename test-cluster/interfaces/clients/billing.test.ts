// Tests the billing example. A failure means that the manual's recipe for subscriptions charges on
// the wrong day, charges after a churn, or does not suspend a customer whose card stays declined.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { billing } from '../../../examples/billing/billing.ts'
import { testCluster } from '../../../testkit/index.ts'

async function open(t: TestContext, isDeclined: (day: string) => boolean = () => false) {
  const schedd = await testCluster({ startTime: '2030-01-10T00:00:00Z', attemptWait: '1h' })
  t.after(() => schedd.close())
  const events: string[] = []
  const keys = new Set<string>()
  const note = (what: string): Promise<void> => {
    events.push(`${schedd.clock.now().toISOString().slice(5, 13)} ${what}`)
    return Promise.resolve()
  }
  const { app, subscribe, churn } = billing({
    async chargeCard(_customer, cents, key) {
      keys.add(key)
      const declined = isDeclined(schedd.clock.now().toISOString().slice(5, 10))
      await note(declined ? 'declined' : `paid ${cents}`)
      if (declined) throw new Error('no funds')
      return `invoice-${keys.size}`
    },
    mail: (_customer, text) => note(text),
    suspend: (customer, reason) => note(`${customer} suspended: ${reason}`),
  })
  const errors = new Set<string>()
  await schedd.work(app, { onHandlerError: (error) => void errors.add(String(error)) })
  const trialEnd = new Date('2030-01-24T00:00:00Z')
  const ada = { customer: 'ada', cents: 900, day: 31, timeZone: 'Europe/Berlin', trialEnd }
  await subscribe(ada)
  const { clock, client } = schedd
  return { clock, client, events, errors, keys, ada, subscribe, churn }
}

const reminder = '01-21T00 Your trial ends on 2030-01-24.'

test('day 31 is the last of each month, at nine in Berlin, and a retry may succeed', async (t) => {
  const { clock, events } = await open(t, (day) => day === '02-28')
  await clock.advanceTo('2030-05-01T00:00:00Z')
  assert.deepEqual(events, [
    reminder,
    '01-31T08 paid 900',
    '02-28T08 declined',
    '03-01T08 paid 900',
    '03-31T07 paid 900',
    '04-30T07 paid 900',
  ])
})

test('a card that stays declined is tried four times under one key, then suspended', async (t) => {
  const { clock, events, keys } = await open(t, () => true)
  await clock.advanceTo('2030-02-27T00:00:00Z')
  const tries = ['01-31', '02-01', '02-04', '02-18'].map((day) => `${day}T08 declined`)
  assert.deepEqual(events, [reminder, ...tries, '02-18T08 ada suspended: no funds'])
  assert.equal(keys.size, 1)
})

test('a churn ends the dunning, and a paused month suspends nobody', async (t) => {
  const { clock, client, events, errors, churn } = await open(t, () => true)
  await client.schedules.pause('charge-ada', { until: '2030-02-10T00:00:00Z' })
  await clock.advanceTo('2030-03-02T00:00:00Z')
  await churn('ada')
  await churn('ada')
  await clock.advance('60d')
  assert.deepEqual(events, [reminder, '02-28T08 declined', '03-01T08 declined'])
  // The failure handler gets no input for the skipped month, and must not throw for that.
  assert.deepEqual([...errors], ['Error: no funds'])
})

test('who churns in the trial and comes back gets one reminder, and the new price', async (t) => {
  const { clock, events, ada, subscribe, churn } = await open(t)
  await churn('ada')
  await subscribe({ ...ada, cents: 500 })
  await subscribe({ ...ada, cents: 500 })
  await clock.advanceTo('2030-02-02T00:00:00Z')
  assert.deepEqual(events, [reminder, '01-31T08 paid 500'])
})

test('the page shows the code of the example', () => {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8')
  const paths = ['../../../examples/billing/billing.ts', '../../../testkit/billing-dates.test.ts']
  const source = paths.map(read).join('').replaceAll(/^ {2}/gm, '')
  const blocks = [...read('../../../docs/guides/billing.md').matchAll(/```ts\n([^]*?)```/g)]
  assert.equal(blocks.length, 4)
  for (const [, code = ''] of blocks) assert.ok(source.includes(code), code)
})
