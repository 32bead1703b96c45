// Sends the webhook for a task from the worker of another scheduler, using undici's cheapest API.
// Retries are left to that scheduler.

import { Pool } from 'undici'
import type { Deliver } from './peer.ts'

/** The same number of connections as schedd uses for one receiver. */
const connections = 64

export function deliverTo(usualUrl: string): Deliver {
  const pools = new Map<string, Pool>()
  return ({ taskId, at, url = usualUrl }, payload) =>
    new Promise((resolve, reject) => {
      const pool = pools.get(url) ?? new Pool(new URL(url).origin, { connections, pipelining: 1 })
      pools.set(url, pool)
      let status = 0
      const headers = {
        'webhook-id': taskId,
        'scheduled-time': new Date(at).toISOString(),
        'content-type': 'application/octet-stream',
      }
      const request = { method: 'POST', path: '/hook', headers, body: payload } as const
      pool.dispatch(request, {
        onRequestStart: () => {},
        onResponseStart: (_controller, statusCode) => {
          status = statusCode
        },
        onResponseData: () => {},
        onResponseEnd: () => {
          if (status === 200) resolve()
          else reject(new Error(`the receiver answered ${status}`))
        },
        onResponseError: (_controller, error) => reject(error),
      })
    })
}
