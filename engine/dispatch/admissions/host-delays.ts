// Statistics on the hosts that due tasks wait for, summed over queues, shards and nodes.

import { compareText } from '#base/order'
import type { HostWait } from '#engine/delivery/circuit-breaker'

/** The due tasks that wait for one host, and why. It is sent between nodes. */
export interface HostDelay {
  /** The host's name in the form `namespace/host`. */
  readonly host: string
  readonly reason: HostWait['reason']
  /** The wall-clock time of the next try, or 0 if it follows as soon as another attempt ends. */
  readonly nextTryMs: number
  readonly waiting: number
  /** The wall-clock time at which the circuit breaker opened. It is 0 or absent if it is closed. */
  readonly sinceMs?: number
}

/** The maximum number of hosts in one response. */
export const hostDelaysMax = 20

/**
 * Merges the delays into one per host, with its earliest next try. The host with the most waiting
 * tasks comes first.
 */
export function mergeHostDelays(delays: readonly HostDelay[]): HostDelay[] {
  // A failing route must not be hidden by the healthy ones, which are merely busy.
  const rank = ({ reason, nextTryMs }: HostDelay): number =>
    reason === 'BUSY' ? Infinity : nextTryMs
  const byHost = new Map<string, HostDelay>()
  for (const delay of delays) {
    const known = byHost.get(delay.host)
    const waiting = delay.waiting + (known?.waiting ?? 0)
    const first = known === undefined || rank(delay) < rank(known) ? delay : known
    byHost.set(delay.host, { ...first, waiting })
  }
  const all = [...byHost.values()]
  all.sort((a, b) => b.waiting - a.waiting || compareText(a.host, b.host))
  return all.slice(0, hostDelaysMax)
}
