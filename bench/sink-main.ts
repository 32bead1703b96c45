// The benchmarks' webhook receiver (the sink), which runs as a separate process and responds with
// 200. It prints its URL as a JSON line when it is listening. Requests without a webhook-id header
// control it:
//
// - /stats returns statistics about the deliveries.
// - /wait?count=N responds once N deliveries have arrived.
// - /clear forgets all deliveries.
// - /latest?from=MS returns the longest delay among the tasks that were due at or after MS.
// - /period?from=MS&until=MS returns the number and the p99 delay of the arrivals in that period.
// - /exactness?prefix=P&count=N&named=5&suffix=S counts lost and duplicated ids.
// - /slow?ms=100&port=0 opens another port and returns its URL. All later responses take that long.
// - /shift?ms=N makes the sink's clock run that far ahead.
// - /retried counts the tasks that needed more than one attempt.
// - /stall?ms=N responds after that time.
//
// If its argument describes customers, it also starts their hosts, which pass their requests to it.

import { once } from 'node:events'
import {
  type Answer,
  type ReceivedRequest,
  startReceiver,
} from '../test-cluster/rig/receiver/receiver.ts'
import { shiftClock } from './aged/shifted-clock.ts'
import { computePercentiles } from './distribution.ts'
import { IdBitmap } from './id-bitmap.ts'
import type { Customers } from './realistic/customers.ts'
import { startHosts } from './realistic/hosts.ts'

const customers = JSON.parse(process.argv[2] ?? 'null') as Customers | null
let slowAnswer: Answer | undefined

function control(request: ReceivedRequest, put: (answer: Answer) => void): boolean {
  const [path = '', query = ''] = request.path.split('?')
  const parameters = new URLSearchParams(query)
  const json = (value: object): void => put({ body: JSON.stringify(value) })
  const count = Number(parameters.get('count') ?? 1)
  switch (path) {
    case '/stats':
      json(receiver.stats())
      return true
    case '/wait':
      // A broken connection to a customer's host may repeat a task, which must not end the wait.
      void receiver
        .wait(() => (customers ? receiver.arrivals.distinctKeys : receiver.count) >= count)
        .then(() => json(receiver.stats()))
      return true
    case '/retried': {
      const retries = [...receiver.arrivals].filter(({ attempt }) => attempt > 1)
      json({ count: new Set(retries.map(({ taskId }) => taskId)).size })
      return true
    }
    case '/stall':
      put({ delayMs: Number(parameters.get('ms')) })
      return true
    case '/clear':
      receiver.clear()
      json({})
      return true
    case '/shift':
      shiftClock(Number(parameters.get('ms')))
      json({})
      return true
    case '/slow':
      if (customers?.hostsOnly !== true) slowAnswer = { delayMs: Number(parameters.get('ms')) }
      void receiver.listenOnExtraPort(Number(parameters.get('port'))).then((url) => json({ url }))
      return true
    case '/latest': {
      const fromMs = Number(parameters.get('from'))
      let dispatchDelayMs = 0
      const idPart = parameters.get('id') ?? ''
      for (const { taskId, scheduledMs, wallMs } of receiver.arrivals) {
        if (scheduledMs >= fromMs && taskId.includes(idPart))
          dispatchDelayMs = Math.max(dispatchDelayMs, wallMs - scheduledMs)
      }
      json({ dispatchDelayMs })
      return true
    }
    case '/period':
      json(summarisePeriod(Number(parameters.get('from')), Number(parameters.get('until'))))
      return true
    case '/exactness': {
      const suffixes = parameters.getAll('suffix')
      const bitmap = new IdBitmap(parameters.get('prefix') ?? '', count, suffixes)
      // The ids of an aged store and of customers' tasks begin with a random part.
      for (const { taskId } of receiver.arrivals) bitmap.mark(taskId.replace(/^[\da-f]{16}_/, ''))
      json(bitmap.exactness(Number(parameters.get('named'))))
      return true
    }
    default:
      return false
  }
}

/** Reads backwards from the latest arrival, because deliveries wait while this runs. */
function summarisePeriod(fromMs: number, untilMs: number): object {
  const delaysMs: number[] = []
  for (let i = receiver.arrivals.count - 1; ; i -= 1) {
    const arrival = receiver.arrivals.at(i)
    if (arrival === undefined || arrival.wallMs < fromMs) break
    if (arrival.wallMs < untilMs) delaysMs.push(arrival.wallMs - arrival.scheduledMs)
  }
  return { count: delaysMs.length, delayP99Ms: computePercentiles(delaysMs).p99 }
}

const receiver = await startReceiver({ control, respond: () => slowAnswer })
const hosts = customers ? await startHosts(customers, receiver.port) : []
console.log(JSON.stringify({ url: receiver.url }))
process.once('SIGTERM', () => void receiver.close())
// Exit when the benchmark does. The pipe closes even if the benchmark was killed.
await once(process.stdin.resume(), 'end')
for (const server of hosts) await server.stop()
process.exit(0)
