// The queues of a namespace with their statistics, for the overview's figures.

import { get, path } from '#web/api/api'
import { useLive } from '#web/api/live'
import type { Message } from '#web/messages'

/** This many pages are enough for all the queues that a cluster can have. */
const pagesMax = 10

export function useQueueStats(namespace: string): readonly Message<'Queue'>[] | undefined {
  const at = path`/v1/namespaces/${namespace}/queues`
  return useLive(`overview ${at}`, 5_000, async (signal) => {
    const queues: Message<'Queue'>[] = []
    let pageToken = ''
    for (let i = 0; i < pagesMax && (i === 0 || pageToken !== ''); i += 1) {
      const query = { view: 'VIEW_FULL', pageSize: '1000', pageToken }
      const page = await get<'ListQueuesResponse'>(at, query, signal)
      queues.push(...(page.queues ?? []))
      pageToken = page.nextPageToken ?? ''
    }
    return queues
  }).value
}
