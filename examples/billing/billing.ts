// Subscription billing with dunning: a trial, a charge every month, three more tries for a declined
// card, and then suspension. docs/guides/billing.md explains it.

import { z } from 'zod'
import { application, job } from '#sdk'

/** The application's own code. */
export interface Shop {
  /** Throws if the card is declined. A repeated `idempotencyKey` must not charge again. */
  chargeCard(customer: string, cents: number, idempotencyKey: string): Promise<string>
  mail(customer: string, text: string): Promise<void>
  suspend(customer: string, reason: string): Promise<void>
}

export interface Subscription {
  readonly customer: string
  readonly cents: number
  /** The day of the month on which to charge, from 1 to 31. */
  readonly day: number
  readonly timeZone: string
  /** Nothing is charged before this. */
  readonly trialEnd: Date
}

const reminderLeadMs = 3 * 86_400_000

export function billing(shop: Shop) {
  const charge = job('charge', {
    input: z.object({ customer: z.string(), cents: z.int().positive() }),
    queue: 'billing',
    retry: { after: ['1d', '3d', '14d'] },
    async run({ customer, cents }, { idempotencyKey, log }) {
      const invoice = await shop.chargeCard(customer, cents, idempotencyKey)
      log.info('charged', { invoice })
      return { invoice }
    },
    async onFailure(input, failure) {
      // A charge that was skipped, as in a paused schedule, has no input and suspends nobody.
      if (failure.state === 'FAILED') await shop.suspend(input.customer, failure.message)
    },
  })

  const remind = job('remind', {
    input: z.object({ customer: z.string(), trialEnd: z.date() }),
    run: ({ customer, trialEnd }) =>
      shop.mail(customer, `Your trial ends on ${trialEnd.toISOString().slice(0, 10)}.`),
  })

  /**
   * Starts a subscription. The ids are derived from the customer, so subscribing again, even after
   * cancelling, leaves exactly one schedule and one reminder.
   */
  async function subscribe({ customer, cents, day, timeZone, trialEnd }: Subscription) {
    const monthly = { day, at: '09:00', shortMonths: 'last-day' } as const
    const when = { monthly, timeZone, startTime: trialEnd }
    await charge.schedule(`charge-${customer}`, when, { customer, cents })
    const at = trialEnd.getTime() - reminderLeadMs
    const id = `trial-${customer}`
    await remind.enqueue({ customer, trialEnd }, { id, at, ifExists: 'replace' })
  }

  /** Cancels the charges, including one that is being retried, and the reminder. Safe to repeat. */
  async function churn(customer: string) {
    await charge.unschedule(`charge-${customer}`, { cancelRuns: true })
    await remind.handle(`trial-${customer}`).cancel()
  }

  return { app: application({ name: 'billing', jobs: [charge, remind] }), subscribe, churn }
}
