// The receiver of the benchmarks as a process of its own.
// Owns: nothing beyond the receiver of test-cluster.  Does not: answer anything but 200.
// Prints one JSON line when it listens. Control, by requests without a webhook-id: GET /stats,
// GET /wait?count=1000, POST /clear, GET /latest?from=MS (how late the latest was of those due from
// then on), GET /exactness?prefix=burst-&count=1000&named=5&suffix=, GET /slow?ms=100 (the URL
// of a further port; from then on every answer takes that long).

import {
  type Answer,
  type ReceivedRequest,
  startReceiver,
} from '../test-cluster/receiver/receiver.ts'
import { IdBitmap } from './id-bitmap.ts'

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
      void receiver.waitForCount(count).then(() => json(receiver.stats()))
      return true
    case '/clear':
      receiver.clear()
      json({})
      return true
    case '/slow':
      slowAnswer = { delayMs: Number(parameters.get('ms')) }
      void receiver.listenFurther().then((url) => json({ url }))
      return true
    case '/latest': {
      const fromMs = Number(parameters.get('from'))
      let dispatchDelayMs = 0
      for (const { scheduledMs, wallMs } of receiver.arrivals) {
        if (scheduledMs >= fromMs) dispatchDelayMs = Math.max(dispatchDelayMs, wallMs - scheduledMs)
      }
      json({ dispatchDelayMs })
      return true
    }
    case '/exactness': {
      const suffixes = parameters.getAll('suffix')
      const bitmap = new IdBitmap(parameters.get('prefix') ?? '', count, suffixes)
      for (const arrival of receiver.arrivals) bitmap.mark(arrival.taskId)
      json(bitmap.exactness(Number(parameters.get('named'))))
      return true
    }
    default:
      return false
  }
}

const receiver = await startReceiver({ control, respond: () => slowAnswer })
console.log(JSON.stringify({ url: receiver.url }))
process.once('SIGTERM', () => void receiver.close())
// The pipe ends with the benchmark, whatever ended it.
process.stdin.on('end', () => process.exit(0)).resume()
