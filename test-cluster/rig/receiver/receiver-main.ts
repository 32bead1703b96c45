// Runs the test receiver as a separate process, so that benchmarks do not share its event loop.
//   node receiver-main.ts [--port 0] [--host 127.0.0.1] [--status 200] [--delay-ms 0]
// It prints a JSON line with its port when it listens, and another with its statistics on SIGTERM.
//
// Requests without a webhook-id header control it: GET /stats, GET /wait?count=1000, POST /clear,
// and POST /answer, whose JSON body is the `Answer` for all later webhooks.

import { parseArgs } from 'node:util'
import type { ReceivedRequest } from './receiver-request.ts'
import { type Answer, type Receiver, startReceiver } from './receiver.ts'

const { values } = parseArgs({
  options: {
    port: { type: 'string', default: '0' },
    host: { type: 'string', default: '127.0.0.1' },
    status: { type: 'string', default: '200' },
    'delay-ms': { type: 'string', default: '0' },
  },
})

let answer = buildAnswer(Number(values.status), Number(values['delay-ms']))

function buildAnswer(status: number, delayMs: number): Answer | undefined {
  if (status === 200 && delayMs === 0) return undefined
  return { status, ...(delayMs === 0 ? {} : { delayMs }) }
}

const cpuBefore = process.cpuUsage()

function stats(receiver: Receiver): object {
  const cpu = process.cpuUsage(cpuBefore)
  return { ...receiver.stats(), cpuMs: (cpu.user + cpu.system) / 1_000 }
}

function control(request: ReceivedRequest, put: (answer: Answer) => void): boolean {
  const [path = '', query = ''] = request.path.split('?')
  const json = (value: object): void => put({ body: JSON.stringify(value) })
  switch (path) {
    case '/stats':
      json(stats(receiver))
      return true
    case '/wait': {
      const count = Number(new URLSearchParams(query).get('count') ?? 1)
      void receiver.waitForCount(count).then(() => json(stats(receiver)))
      return true
    }
    case '/clear':
      receiver.clear()
      json({})
      return true
    case '/answer':
      answer = JSON.parse(request.body.toString()) as Answer
      json({})
      return true
    default:
      return false
  }
}

const receiver = await startReceiver({
  port: Number(values.port),
  host: values.host,
  respond: () => answer,
  control,
})
console.log(JSON.stringify({ event: 'listening', port: receiver.port, url: receiver.url }))

for (const signal of ['SIGTERM', 'SIGINT'] as const) {
  process.once(signal, () => {
    console.log(JSON.stringify({ event: 'stats', ...stats(receiver) }))
    void receiver.close()
  })
}
