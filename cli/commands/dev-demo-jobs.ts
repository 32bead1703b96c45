// The demo's application is a small shop. Its orders are chains of jobs, and a few of them fail, so
// that the dashboard has jobs, logs and dead letters to show. A customer's trial has steps, and a
// refund waits for a click on its page.

import { z } from 'zod'
import { application, chain, job, NonRetryableError, type SchedulerClient } from '#sdk'

const order = z.object({ customer: z.string() })
const customers = ['ada', 'bob', 'eve', 'grace', 'linus']
const cardErrors: Readonly<Record<string, string>> = { bob: 'card expired', eve: 'card declined' }

const charge = job('charge-card', {
  input: order,
  queue: 'demo-billing',
  run({ customer }, { log, attemptNumber }) {
    log.info(`charging ${customer}`)
    // A card fails only once, so that a redrive completes the order.
    const error = attemptNumber === 1 ? cardErrors[customer] : undefined
    if (error !== undefined) throw new NonRetryableError(error)
    return { customer }
  },
})

const sendReceipt = job('send-receipt', {
  input: order,
  queue: 'demo-mail',
  retry: { after: ['1m', '1h'] },
  run: ({ customer }) => `sent to ${customer}@example.com`,
})

const report = job('sales-report', {
  queue: 'demo-mail',
  cron: '0 9 * * MON-FRI',
  run: () => 'sent to sales@example.com',
})

const trial = job('trial', {
  input: order,
  queue: 'demo-billing',
  retry: { after: ['2s', '1m'] },
  async run({ customer }, { step, log }) {
    await step.run('open-account', ({ attemptNumber }) => {
      log.info(`opening an account for ${customer}`)
      if (attemptNumber === 1) throw new Error('the account service is busy')
      return { plan: 'trial' }
    })
    await step.sleep('trial', '1m')
    const paid = await step.call('bill', charge.with({ customer }))
    await step.enqueue('thank', sendReceipt.with(paid))
  },
})

const refund = job('refund', {
  input: order,
  queue: 'demo-billing',
  async run({ customer }, { step, log }) {
    await step.run('ask', () => log.info(`asking for approval of a refund to ${customer}`))
    if (!(await step.waitFor('approval', { timeout: '3d' }))) return 'not approved'
    return await step.run('pay', () => `refunded to ${customer}`)
  },
})

/** Declares the jobs, starts their worker, and places one order for each customer. */
export async function startDemoShop(
  client: SchedulerClient,
  started: AsyncDisposableStack,
): Promise<void> {
  const app = application({
    name: 'demo-shop',
    jobs: [charge, sendReceipt, report, trial, refund],
    client,
  })
  const worker = await app.start({
    // The failures are intended, so their stack traces stay out of the terminal.
    onHandlerError() {},
    // The demo itself says what it has set up, and keeps stderr for problems.
    log(level, message) {
      if (level !== 'INFO') process.stderr.write(`the demo's shop: ${message}\n`)
    },
  })
  started.defer(() => worker.stop({ deadlineMs: 1_000 }))
  for (const customer of customers) await chain(charge.with({ customer }), sendReceipt).enqueue()
  await trial.enqueue({ customer: 'ada' }, { id: 'trial-ada', ifExists: 'keep' })
  await refund.enqueue({ customer: 'grace' }, { id: 'refund-grace', ifExists: 'keep' })
}
