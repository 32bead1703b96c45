// Sends the webhook for a task from the worker of another scheduler, using undici's cheapest API.
// Retries are left to that scheduler.

import { createHmac, randomBytes } from 'node:crypto'
import { Pool } from 'undici'
import { configureCustomerPools } from './customer-pools.ts'
import type { Deliver } from './peer.ts'

/** The same number of connections as schedd uses for one receiver. */
const connections = 64
const signingKey = randomBytes(32)

/** Returns the headers with which Standard Webhooks signs a JSON body. */
function sign(taskId: string, body: string): Record<string, string> {
  const timestamp = String(Math.floor(Date.now() / 1_000))
  const mac = createHmac('sha256', signingKey).update(`${taskId}.${timestamp}.${body}`)
  return {
    'content-type': 'application/json',
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${mac.digest('base64')}`,
  }
}

export function deliverTo(usualUrl: string, workerCount: number): Deliver {
  const pools = new Map<string, Pool>()
  let forCustomers: Pool.Options | undefined
  const configure = (url: string): Pool.Options =>
    url.startsWith('https:')
      ? (forCustomers ??= configureCustomerPools(workerCount))
      : { connections }
  return ({ taskId, at, url = usualUrl, customer }, payload, attempt = 1) =>
    new Promise((resolve, reject) => {
      const pool = pools.get(url) ?? new Pool(new URL(url).origin, configure(url))
      pools.set(url, pool)
      let status = 0
      const headers = {
        'webhook-id': taskId,
        'scheduled-time': new Date(at).toISOString(),
        'content-type': 'application/octet-stream',
        'task-attempt': String(attempt),
        ...(customer !== undefined && sign(taskId, payload)),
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
