// The metrics of outgoing connections and of name lookups.

import { readNetworkCount } from '#engine/delivery/network-counters'
import type { MetricsPage } from './metrics-page.ts'

export function addNetworkMetrics(page: MetricsPage): void {
  page.counter(
    'schedd_outgoing_connections_total',
    'Connections opened for webhooks, tokens, alerts and calendars',
    [
      [{ scheme: 'http' }, readNetworkCount('plainConnection')],
      [{ scheme: 'https' }, readNetworkCount('tlsConnection')],
    ],
  )
  page.counter('schedd_name_lookups_total', 'Lookups of host names that were not cached', [
    [{ result: 'found' }, readNetworkCount('nameFound')],
    [{ result: 'unknown' }, readNetworkCount('nameUnknown')],
    [{ result: 'failed' }, readNetworkCount('lookupFailed')],
  ])
  page.counter(
    'schedd_system_name_lookups_total',
    "Lookups that needed a thread for the system's resolver",
    readNetworkCount('systemLookup'),
  )
}
