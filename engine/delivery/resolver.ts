// A DNS cache with one lookup in flight per name. The system resolver has only a few threads:
// without this a burst makes one lookup per connection, and a slow name server blocks all names.

import { lookup as systemLookup, type LookupAddress } from 'node:dns'
import type { Clock } from '#base/clock'

export type Resolved = (
  error: NodeJS.ErrnoException | null,
  addresses: readonly LookupAddress[],
) => void

export type Resolve = (hostname: string, resolved: Resolved) => void

interface Answer {
  readonly atMs: number
  readonly addresses: readonly LookupAddress[]
}

/** How long a resolved name is cached. */
const answerAgeMsMax = 5_000
const answersMax = 1_024

export const resolveBySystem: Resolve = (hostname, resolved) => {
  systemLookup(hostname, { all: true }, (error, addresses) => {
    resolved(error, error === null ? addresses : [])
  })
}

export function createResolver(options: {
  readonly clock: Clock
  readonly resolve: Resolve
}): Resolve {
  const { clock } = options
  const waiting = new Map<string, Resolved[]>()
  const answers = new Map<string, Answer>()

  function startLookup(hostname: string): void {
    options.resolve(hostname, (error, addresses) => {
      const asked = waiting.get(hostname) ?? []
      waiting.delete(hostname)
      if (error === null) {
        if (answers.size >= answersMax) answers.clear()
        answers.set(hostname, { atMs: clock.monotonicMs(), addresses })
      }
      for (const resolved of asked) resolved(error, addresses)
    })
  }

  return (hostname, resolved) => {
    const known = answers.get(hostname)
    if (known !== undefined && clock.monotonicMs() - known.atMs < answerAgeMsMax) {
      // Call back asynchronously even for a cached result, because the caller may not be ready for
      // it yet.
      process.nextTick(resolved, null, known.addresses)
      return
    }
    const asked = waiting.get(hostname)
    if (asked !== undefined) {
      asked.push(resolved)
      return
    }
    waiting.set(hostname, [resolved])
    startLookup(hostname)
  }
}
