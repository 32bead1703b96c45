// Subscription billing: a trial, a charge every month, dunning, pauses and changes of plan. schedd
// decides when a month is due, and the shop's ledger knows whether it is paid.
// docs/guides/billing.md explains it.

import { z } from 'zod'
import { application, job, type Schedule, SchedulerError, Snooze } from '#sdk'

/** A row of the ledger. There is one for each customer and month. */
export interface Invoice {
  readonly id: string
  readonly isPaid: boolean
  readonly declineCount: number
}

/** The shop's database. Each call commits by itself, and is safe to repeat. */
export interface Ledger {
  /** Returns the invoice for the month that begins at `periodStart`, and creates it if need be. */
  open(customer: string, periodStart: Date): Promise<Invoice>
  markPaid(invoice: Invoice, cents: number): Promise<void>
  /** Stores `invoice.declineCount + 1` as the invoice's count. */
  markDeclined(invoice: Invoice, reason: string): Promise<void>
}

/** The payment provider. Its calls throw if it gives no answer, but not if it declines a card. */
export interface Provider {
  findPayment(invoice: Invoice): Promise<{ readonly cents: number } | undefined>
  /** Gives the first answer again if `key` is repeated. */
  charge(invoice: Invoice, cents: number, key: string): Promise<{ readonly decline?: string }>
}

export interface Shop {
  readonly ledger: Ledger
  readonly provider: Provider
  readonly mail: (customer: string, text: string) => Promise<void>
}

export interface Subscription {
  readonly customer: string
  readonly cents: number
  readonly timeZone: string
  /** The time of the first charge. Without a trial, it is the time of the order. */
  readonly trialEnd: Date
}

const hourMs = 3_600_000
const reminderLeadMs = 72 * hourMs

const monthly = {
  rrule: 'FREQ=MONTHLY',
  shortMonths: 'last-day',
  dstOverlapPolicy: 'last',
  overlap: 'allow-all',
} as const

export function billing({ ledger, provider, mail }: Shop) {
  // Each wait counts from the last decline, so the card is tried again on days 1, 3 and 7.
  const dunningWaits = ['1d', '2d', '4d']

  const charge = job('charge', {
    input: z.object({ customer: z.string(), cents: z.int().positive() }),
    queue: 'billing',
    retry: { minBackoff: '1m', maxBackoff: '1h', maxAge: '3d' },
    async run({ customer, cents }, { task }): Promise<void> {
      const { nominalTime, createTime } = task
      if (!nominalTime || !createTime) throw new Error('only a schedule may start a charge')
      const invoice = await ledger.open(customer, nominalTime)
      if (invoice.isPaid) return
      // An earlier attempt may have taken the money, and then crashed or lost the answer.
      const payment = await provider.findPayment(invoice)
      if (payment) return await ledger.markPaid(invoice, payment.cents)

      const schedule = await findSchedule(customer)
      // The customer has left. If the schedule is newer than this run, they have since come back.
      if (!schedule?.createTime || schedule.createTime > createTime) return
      if (schedule.state === 'PAUSED') throw new Snooze('1d')

      const key = `${invoice.id}/${invoice.declineCount}`
      const { decline } = await provider.charge(invoice, cents, key)
      if (decline === undefined) return await ledger.markPaid(invoice, cents)
      await ledger.markDeclined(invoice, decline)
      const wait = dunningWaits[invoice.declineCount]
      if (wait === undefined) await pause(customer, `suspended: ${decline}`)
      throw new Snooze(wait ?? '1d')
    },
  })

  const remind = job('remind', {
    input: z.object({ customer: z.string(), trialEnd: z.date() }),
    run: ({ customer, trialEnd }) =>
      mail(customer, `Your trial ends on ${trialEnd.toISOString().slice(0, 10)}.`),
  })

  const app = application({ name: 'billing', jobs: [charge, remind] })

  async function findSchedule(customer: string): Promise<Schedule | undefined> {
    const id = `charge-${customer}`
    return await app.client.schedules.get(id).catch(ignoreError('SCHEDULE_NOT_FOUND'))
  }

  async function subscribe({ customer, cents, timeZone, trialEnd }: Subscription): Promise<void> {
    const id = `charge-${customer}`
    const when = { ...monthly, timeZone, startTime: toWholeSecond(trialEnd) }
    // A repeated call keeps the first start, since another one would open a second invoice.
    if (!(await findSchedule(customer))) await charge.schedule(id, when, { customer, cents })
    const { startTime, createTime, lastNominalTime, nextTimes } = await app.client.schedules.get(id)
    if (!startTime || lastNominalTime) return
    const [first] = await app.client.schedules.preview(id, { from: startTime, count: 1 })
    const nominalTime = first?.nominalTime ?? startTime
    if (Number(nominalTime) < Number(nextTimes[0])) {
      // A schedule does not run the times before its creation, so start the first month here.
      const firstMonth = { nominalTime, requestId: 'first-month' }
      // A repeated call is refused once that month's task is no longer retained.
      await app.client.schedules.trigger(id, firstMonth).catch(ignoreError('TASK_EXISTS'))
    } else if (Number(startTime) - Number(createTime) > hourMs) {
      await remindOfTrial(customer, startTime)
    }
  }

  async function remindOfTrial(customer: string, trialEnd: Date): Promise<void> {
    const [id, at] = [`trial-${customer}`, trialEnd.getTime() - reminderLeadMs]
    await remind.enqueue({ customer, trialEnd }, { id, at, ifExists: 'replace' })
  }

  async function extendTrial(customer: string, trialEnd: Date): Promise<void> {
    const id = `charge-${customer}`
    const startTime = toWholeSecond(trialEnd)
    const before = await app.client.schedules.get(id)
    if (before.lastNominalTime || before.runCount > 0) throw new Error('the trial is over')
    if (Number(startTime) < Number(before.startTime)) throw new Error('that is a shorter trial')
    await charge.updateSchedule(id, { startTime })
    await remindOfTrial(customer, startTime)
  }

  async function changePlan(customer: string, cents: number): Promise<void> {
    await charge.updateSchedule(`charge-${customer}`, { input: { customer, cents } })
  }

  async function pause(customer: string, reason: string): Promise<void> {
    await charge.pauseSchedule(`charge-${customer}`, { reason })
  }

  async function resume(customer: string): Promise<void> {
    const id = `charge-${customer}`
    await charge.resumeSchedule(id)
    const { startTime: from, nextTimes } = await app.client.schedules.get(id)
    const [until] = nextTimes
    if (!from || !until || until <= from) return
    const months = await app.client.schedules.preview(id, { from, until, count: 1000 })
    const present = months.at(-1)?.nominalTime.getTime()
    if (present) await app.client.schedules.backfill(id, { from: present, until: present + 1 })
  }

  async function churn(customer: string): Promise<void> {
    await charge.unschedule(`charge-${customer}`)
    await remind.handle(`trial-${customer}`).cancel()
  }

  return { app, subscribe, extendTrial, changePlan, pause, resume, churn }
}

function ignoreError(code: SchedulerError['code']): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof SchedulerError && error.code === code)) throw error
  }
}

/** A rule's times are whole seconds, and schedd rounds a start up only while it is in the future. */
function toWholeSecond(time: Date): Date {
  return new Date(Math.ceil(time.getTime() / 1000) * 1000)
}
