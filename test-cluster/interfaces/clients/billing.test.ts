// Plays a year of the billing guide's program, with one customer for each of its stories. A failure
// means that the manual's program charges a month twice, gives one away, charges a wrong price or on
// a wrong day, or cannot say what became of a month.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { billing } from '../../../examples/billing/billing.ts'
import { testCluster } from '../../../testkit/index.ts'
import { type Fault, TestShop } from './billing-shop.ts'

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8')
const page = read('../../../docs/guides/billing.md')
const in2030 = (time: string): Date => new Date(`2030-${time}Z`)
const reminder = (sent: string, end: string): string => `${sent} Your trial ends on 2030-${end}.`

/** Lists the payments on one day of each month from `first` to December. */
function paidFrom(first: number, day: string, cents = 900): string[] {
  const months = Array.from({ length: 13 - first }, (_, at) => String(first + at).padStart(2, '0'))
  return months.map((month) => `${month}-${day}T14 paid ${cents}`)
}

test('a year of subscriptions', async (t) => {
  await using schedd = await testCluster({ startTime: in2030('01-01T00:00'), attemptWait: '1h' })
  const { clock, client } = schedd
  const shop = new TestShop(() => clock.now())
  const program = billing(shop.parts)
  const { extendTrial, changePlan, pause, resume, churn } = program
  const errors = new Set<string>()
  const onHandlerError = (error: unknown): void => void errors.add(String(error))
  await schedd.work(program.app, { log() {}, onHandlerError })
  const subscribe = (customer: string, trialEnd = '01-10T14:00', timeZone = 'UTC', cents = 900) =>
    program.subscribe({ customer, cents, timeZone, trialEnd: in2030(trialEnd) })
  const cause = (fault: Fault, ...customers: string[]): void => {
    for (const customer of customers) shop.faults.set(customer, fault)
  }
  const mend = (customer: string): boolean => shop.faults.delete(customer)
  const passTo = (time: string) => clock.advanceTo(in2030(time))

  const usual = ['suspended', 'outage', 'paused', 'downgraded', 'extended', 'gone', 'back']
  for (const customer of usual) await subscribe(customer)
  await subscribe('berlin', '01-31T12:59:59.250', 'Europe/Berlin')
  await passTo('01-08T15:00')
  await changePlan('extended', 500)
  await extendTrial('extended', in2030('02-20T14:00'))
  await assert.rejects(extendTrial('extended', in2030('01-09T14:00')), /shorter/)
  // This customer has no trial, and the order is handled late, and twice.
  await subscribe('prompt', '01-08T14:00')
  await subscribe('prompt', '01-08T14:00')
  await passTo('02-10T13:00')
  await assert.rejects(extendTrial('prompt', in2030('03-01T14:00')), /trial is over/)
  cause('decline', 'suspended', 'paused', 'downgraded', 'back')
  cause('outage', 'outage')
  cause('lost answer', 'gone')
  await passTo('02-10T14:00:01')
  await churn('gone')
  await passTo('02-11T00:00')
  mend('outage')
  await passTo('02-12T00:00')
  await pause('paused', 'on leave')
  await changePlan('downgraded', 500)
  await churn('back')
  await subscribe('back', '02-20T14:00', 'UTC', 500)
  for (const customer of ['paused', 'downgraded', 'back']) mend(customer)
  await passTo('03-15T12:00')
  const { pause: suspension } = await client.schedules.get('charge-suspended')
  assert.equal(suspension?.reason, 'suspended: no funds')
  mend('suspended')
  await resume('suspended')
  await passTo('04-12T12:00')
  await resume('paused')
  await passTo('12-31T23:00')

  const january = [reminder('01-07T14', '01-10'), '01-10T14 paid 900']
  const declined = (...days: string[]): string[] => days.map((day) => `02-${day}T14 declined 900`)
  const expect = (story: string, customer: string, events: readonly string[]) =>
    t.test(story, () => assert.deepEqual(shop.events.get(customer), events))
  const lastDays = ['01-31T13', '02-28T13', '03-31T12', '04-30T12', '05-31T12', '06-30T12']
  lastDays.push('07-31T12', '08-31T12', '09-30T12', '10-31T13', '11-30T13', '12-31T13')
  await expect("the trial's end is the first charge, and gives each month's local time", 'berlin', [
    reminder('01-28T13', '01-31'),
    ...lastDays.map((time) => `${time} paid 900`),
  ])
  await expect('without a trial, the first month is charged at once, and once', 'prompt', [
    '01-08T15 paid 900',
    ...paidFrom(2, '08'),
  ])
  await expect('a longer trial keeps the plan, and moves the billing day', 'extended', [
    reminder('01-07T14', '01-10'),
    reminder('02-17T14', '02-20'),
    ...paidFrom(2, '20', 500),
  ])
  await expect('a card is tried again on days 1, 3 and 7, and after a resume', 'suspended', [
    ...january,
    ...declined('10', '11', '13', '17'),
    '03-15T12 paid 900',
    '03-15T14 paid 900',
    ...paidFrom(4, '10'),
  ])
  await expect('an outage is no decline, and delays the charge by an hour at most', 'outage', [
    ...january,
    '02-11T00 paid 900',
    ...paidFrom(3, '10'),
  ])
  await expect('a pause holds the dunning, and its end bills the present month', 'paused', [
    ...january,
    ...declined('10', '11'),
    '04-12T12 paid 900',
    '04-12T14 paid 900',
    ...paidFrom(5, '10'),
  ])
  await expect('a downgrade during dunning lowers the price of the retry', 'downgraded', [
    ...january,
    ...declined('10', '11'),
    '02-13T14 paid 500',
    ...paidFrom(3, '10', 500),
  ])
  await expect('a customer who leaves during a charge pays once', 'gone', [
    ...january,
    '02-10T14 paid 900',
  ])
  await expect('a customer who comes back is not dunned for the old subscription', 'back', [
    ...january,
    ...declined('10', '11'),
    reminder('02-17T14', '02-20'),
    ...paidFrom(2, '20', 500),
  ])

  await t.test('the ledger has every payment, under the month for which it was due', () => {
    const booked = [...shop.invoices.values()].filter(({ isPaid }) => isPaid)
    const format = ({ id, cents }: { id: string; cents?: number }): string => `${id} ${cents}`
    assert.deepEqual(booked.map(format).sort(), shop.payments.map(format).sort())
    const months = booked.flatMap(({ id }) => /^paused 2030-(.{8})/.exec(id)?.[1] ?? [])
    assert.deepEqual(months.slice(0, 4), ['01-10T14', '02-10T14', '04-10T14', '05-10T14'])
    assert.deepEqual([...errors].sort(), [
      'Error: the connection broke',
      'Error: the provider is down',
    ])
  })

  await t.test('support learns in December why March was not charged', async () => {
    const explain = async (at: string): Promise<string> => {
      const { explanations } = await client.schedules.explain('charge-paused', { at })
      return explanations.map(({ code, message }) => `${code}  ${message}`).join('\n')
    }
    assert.equal(await explain('2030-03'), /```text\n(PAUSED.*)/.exec(page)?.[1])
    assert.match(await explain('2030-02'), /^RAN .*no longer stored/)
  })

  await t.test('a backfill of the year charges only the month that was skipped', async () => {
    const count = shop.payments.length
    const year = { from: in2030('01-01T00:00'), until: in2030('12-31T00:00') }
    for (const id of ['charge-paused', 'charge-berlin']) await client.schedules.backfill(id, year)
    await clock.advance('1m')
    assert.deepEqual(shop.payments.slice(count), [
      { id: 'paused 2030-03-10T14:00:00.000Z', cents: 900 },
    ])
  })
})

test('subscriptions at awkward moments', async (t) => {
  await using schedd = await testCluster({ startTime: in2030('10-20T10:00'), attemptWait: '1h' })
  const { clock, client } = schedd
  const shop = new TestShop(() => clock.now())
  const program = billing(shop.parts)
  await schedd.work(program.app, { log() {} })
  const subscribe = (customer: string, trialEnd = clock.now()) =>
    program.subscribe({ customer, cents: 900, timeZone: 'Europe/Berlin', trialEnd })
  const passTo = (time: string) => clock.advanceTo(in2030(time))
  // Berlin's clocks show 02:30 twice on this day.
  const [firstPass, secondPass] = [in2030('10-27T00:30'), in2030('10-27T01:30')]

  for (const customer of ['exact', 'triggered', 'paid']) await subscribe(customer)
  await clock.advance(250)
  for (const customer of ['no-trial', 'retried']) await subscribe(customer)
  await subscribe('late', in2030('10-20T09:59'))
  await subscribe('late', in2030('10-20T09:59:30'))
  await subscribe('first-pass', firstPass)
  await subscribe('second-pass', secondPass)
  await subscribe('extended', in2030('10-26T12:00'))
  await program.extendTrial('extended', secondPass)
  await subscribe('extended', in2030('10-26T12:00'))
  await program.pause('second-pass', 'on leave')
  await program.resume('second-pass')
  await clock.advance('5s')
  await subscribe('retried')
  await passTo('10-27T00:31')
  await subscribe('first-order', firstPass)
  await passTo('10-27T01:31')
  await subscribe('second-order', secondPass)
  await subscribe('late-order', firstPass)
  await passTo('11-19T00:00')
  // The order is repeated when the first month's task is no longer retained.
  await subscribe('late')
  await program.pause('triggered', 'on leave')
  await passTo('11-21T00:00')
  await client.schedules.trigger('charge-triggered')
  await passTo('11-22T00:00')
  await program.resume('triggered')
  await passTo('11-29T00:00')
  await program.pause('paid', 'on leave')
  await program.resume('paid')
  await client.schedules.backfill('charge-late-order', { from: firstPass, until: clock.now() })
  await passTo('11-30T00:00')

  const expect = (story: string, customers: string[], events: readonly string[]) =>
    t.test(story, () => {
      for (const one of customers) assert.deepEqual(shop.events.get(one), events, one)
    })
  const paid = (...times: string[]): string[] => times.map((time) => `${time} paid 900`)
  const twoMonths = paid('10-20T10', '11-20T11')
  await expect('an order without a trial gets no reminder', ['no-trial'], twoMonths)
  await expect('an order on the second is charged once', ['exact'], twoMonths)
  await expect('a retry with a later time charges nothing', ['retried'], twoMonths)
  await expect('nor does the retry of a late order', ['late'], paid('10-20T10', '11-20T10'))
  await expect('a resume leaves a paid month alone', ['paid'], twoMonths)
  await expect(
    'a trial may end in the repeated hour',
    ['second-pass', 'extended'],
    [reminder('10-24T01', '10-27'), ...paid('10-27T01', '11-27T01')],
  )
  await expect(
    'the first pass of that hour is charged in the second',
    ['first-pass'],
    [reminder('10-24T00', '10-27'), ...paid('10-27T01', '11-27T01')],
  )
  const ordered = ['first-order', 'second-order', 'late-order']
  await expect('an order in that hour is charged once', ordered, paid('10-27T01', '11-27T01'))
  await t.test('a resume bills the present month, also after an extra charge', () => {
    assert.ok(shop.payments.some(({ id }) => id === 'triggered 2030-11-20T11:00:00.000Z'))
  })
})

test("the page's waits give the days that it claims", () => {
  const lists = [...page.matchAll(/(?:after: |after=|dunningWaits = )\[(.*?)\]/g)]
  assert.equal(lists.length, 3)
  for (const [, list = ''] of lists) {
    let day = 0
    const [first, second, third] = [...list.matchAll(/(\d+)d/g)].map(([, n]) => (day += Number(n)))
    assert.ok(page.includes(`the retries fall on days ${first}, ${second} and ${third}:`), list)
  }
})

test('the page shows the code of the example', () => {
  const unindent = (code: string): string => code.replaceAll(/^ +/gm, '')
  const source = unindent(read('../../../examples/billing/billing.ts'))
  const blocks = [...page.matchAll(/```ts\n([^]*?)```/g)]
  assert.equal(blocks.length, 7)
  for (const [, code = ''] of blocks) assert.ok(source.includes(unindent(code)), code)
})
