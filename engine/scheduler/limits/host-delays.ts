// Statistics on the hosts that due tasks wait for, summed over queues, shards and nodes.

import { compareText } from '#base/order'
import type { HostWait } from '#engine/delivery/circuit-breaker'

/** Sent between nodes. */
export interface HostDelay {
  /** `namespace/host`, as in delivery/host-of.ts. */
  readonly host: string
  readonly reason: HostWait['reason']
  /** Wall clock; 0: as soon as another attempt there ends. */
  readonly nextTryMs: number
  readonly waiting: number
  /** Wall clock: since when the circuit breaker is open; 0 or absent: it is closed. */
  readonly sinceMs?: number
}

/** Hosts that one answer names. */
export const hostDelaysMax = 20

/** One entry per host with its earliest probe time, the host with the most tasks first. */
export function joinedDelays(delays: readonly HostDelay[]): HostDelay[] {
  const byHost = new Map<string, HostDelay>()
  for (const delay of delays) {
    const known = byHost.get(delay.host)
    const waiting = delay.waiting + (known?.waiting ?? 0)
    const first = known === undefined || delay.nextTryMs < known.nextTryMs ? delay : known
    byHost.set(delay.host, { ...first, waiting })
  }
  const all = [...byHost.values()]
  all.sort((a, b) => b.waiting - a.waiting || compareText(a.host, b.host))
  return all.slice(0, hostDelaysMax)
}
