// The shop of the billing example's test: a ledger in memory, and a payment provider that behaves
// as real ones do. It remembers each key's answer for a day, also a decline, and refuses a key that
// comes again with another amount.

import type { Invoice, Shop } from '../../../examples/billing/billing.ts'

/** What goes wrong with a request: no answer before or after the money is taken, or a decline. */
export type Fault = 'outage' | 'lost answer' | 'decline'

interface Row extends Invoice {
  readonly cents?: number
}

const keyMemoryMs = 86_400_000

export class TestShop {
  /** What has happened to each customer, as in `01-31T13 paid 900`. The times are in UTC. */
  readonly events = new Map<string, string[]>()
  readonly invoices = new Map<string, Row>()
  readonly payments: { readonly id: string; readonly cents: number }[] = []
  /** The fault that each customer's requests meet at present. */
  readonly faults = new Map<string, Fault>()
  readonly #answers = new Map<string, { atMs: number; cents: number; decline?: string }>()
  readonly #now: () => Date

  constructor(now: () => Date) {
    this.#now = now
  }

  readonly parts: Shop = {
    ledger: {
      open: async (customer, periodStart) => {
        const id = `${customer} ${periodStart.toISOString()}`
        return this.invoices.getOrInsert(id, { id, isPaid: false, declineCount: 0 })
      },
      markPaid: async (invoice, cents) =>
        void this.invoices.set(invoice.id, { ...invoice, isPaid: true, cents }),
      markDeclined: async (invoice) =>
        void this.invoices.set(invoice.id, { ...invoice, declineCount: invoice.declineCount + 1 }),
    },
    provider: {
      findPayment: async (invoice) => this.payments.find(({ id }) => id === invoice.id),
      charge: async (invoice, cents, key) => this.#charge(invoice, cents, key),
    },
    mail: async (customer, text) => this.#note(customer, text),
  }

  #charge({ id }: Invoice, cents: number, key: string): { readonly decline?: string } {
    const [customer = ''] = id.split(' ')
    const fault = this.faults.get(customer)
    const atMs = this.#now().getTime()
    if (fault === 'outage') throw new Error('the provider is down')
    const known = this.#answers.get(key)
    if (known !== undefined && atMs <= known.atMs + keyMemoryMs) {
      if (known.cents !== cents) throw new Error('the key was used for another amount')
      return known
    }
    const answer = fault === 'decline' ? { decline: 'no funds' } : {}
    this.#answers.set(key, { ...answer, atMs, cents })
    this.#note(customer, `${fault === 'decline' ? 'declined' : 'paid'} ${cents}`)
    if (fault !== 'decline') this.payments.push({ id, cents })
    if (fault === 'lost answer') throw new Error('the connection broke')
    return answer
  }

  #note(customer: string, what: string): void {
    this.events.getOrInsert(customer, []).push(`${formatHour(this.#now())} ${what}`)
  }
}

const formatHour = (time: Date): string => time.toISOString().slice(5, 13)
