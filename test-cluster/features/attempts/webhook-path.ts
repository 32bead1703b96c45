// Runs the attempt tests (the rows of table.ts) through webhooks. Each row gets its own receiver,
// so that rows do not share a circuit breaker.

import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { systemClock } from '#base/clock'
import type { Outcome, Path, Run } from './path.ts'

export const webhookPath: Path = {
  name: 'webhook',
  kind: 'webhook',
  async open({ seen }) {
    const server = createServer((request, response) => {
      const { headers } = request.resume()
      const run: Run = {
        taskId: String(headers['idempotency-key']),
        attempt: Number(headers['task-attempt']),
        isLast: headers['task-attempt'] === headers['task-max-attempts'],
        finish: (outcome) => answer(response, outcome),
      }
      response.on('close', () => response.writableEnded || seen.stops.add({ run }))
      seen.runs.add(run)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return {
      address: { webhook: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` },
      kill: () => server.closeAllConnections(),
      close: () => server.close().closeAllConnections(),
    }
  },
}

function answer(response: ServerResponse, outcome: Outcome): void {
  if (outcome.type === 'snooze') {
    const until = new Date(systemClock.wallMs() + outcome.delayMs).toISOString()
    response.writeHead(500, { 'task-snooze-until': until }).end()
    return
  }
  if (outcome.type === 'retryAfter') response.setHeader('retry-after', outcome.delayMs / 1_000)
  const status = { return: 200, permanent: 400 }[outcome.type as string] ?? 500
  response.writeHead(status).end(outcome.text)
}
