// An in-memory dedupe store, for tests and for single processes that may forget on restart.

import { monotonicMs } from '../base/clock.ts'
import { type ClaimTable, type Holder, leasedStore, type LeaseOptions } from './leased-store.ts'
import { type DedupeStore, keepMsDefault } from './store.ts'

export interface MemoryStoreOptions extends LeaseOptions {
  /** How long a key is retained after its last use. Defaults to ten days. */
  readonly keepMs?: number
  /**
   * The maximum number of keys. When it is reached, new tasks fail, because evicting a key could
   * repeat its work. Defaults to 1,000,000.
   */
  readonly keysMax?: number
}

interface Entry {
  token: number
  holder: string
  leaseEndsMs: number
  answer: string | undefined
  expiresMs: number
}

const keysMaxDefault = 1_000_000

export function memoryStore(options: MemoryStoreOptions = {}): DedupeStore<undefined> {
  const { keepMs = keepMsDefault, keysMax = keysMaxDefault } = options
  /** The entries are in order of expiry, because every write moves its entry to the end. */
  const entries = new Map<string, Entry>()
  const put = (key: string, entry: Omit<Entry, 'expiresMs'>): void => {
    entries.delete(key)
    entries.set(key, { ...entry, expiresMs: monotonicMs() + keepMs })
  }
  const updateIfHeld = ({ key, holder }: Holder, change: Partial<Entry>): boolean => {
    const entry = entries.get(key)
    if (entry?.holder !== holder) return false
    put(key, { ...entry, ...change })
    return true
  }
  const table: ClaimTable = {
    async claim({ key, holder, token, leaseMs }) {
      const nowMs = monotonicMs()
      for (const [oldest, { expiresMs }] of entries) {
        if (expiresMs > nowMs) break
        entries.delete(oldest)
      }
      const entry = entries.get(key)
      if (entry?.answer !== undefined) return { type: 'ANSWERED', answer: entry.answer }
      if (entry !== undefined && entry.token > token) return { type: 'STALE', token: entry.token }
      if (entry !== undefined && entry.leaseEndsMs > nowMs) return { type: 'BUSY' }
      if (entry === undefined && entries.size >= keysMax) {
        throw new RangeError(`the memory store holds ${keysMax} keys already (keysMax)`)
      }
      put(key, { token, holder, leaseEndsMs: nowMs + leaseMs, answer: undefined })
      return { type: 'HELD' }
    },
    renew: async (held) => updateIfHeld(held, { leaseEndsMs: monotonicMs() + held.leaseMs }),
    answer: async (held) => updateIfHeld(held, { answer: held.answer, holder: '' }),
    release: async (held) => void updateIfHeld(held, { leaseEndsMs: 0, holder: '' }),
  }
  return leasedStore(table, options)
}
