// The worker process for a scheduler that is compared with schedd. Run it as `node worker-main.ts
// ID PORT URL [CONCURRENCY]`, with the port of the scheduler's server and the URL of the webhook
// receiver. It prints a line when it is ready, and exits when its standard input closes.

import { deliverTo } from './delivery.ts'
import { peers } from './peers.ts'

const [id = '', port = '', url = '', concurrency] = process.argv.slice(2)
const peer = peers.find((each) => each.id === id)
if (peer === undefined) throw new Error(`there is no peer ${id}`)
await peer.work(
  Number(port),
  deliverTo(url, peer.workers),
  concurrency ? Number(concurrency) : undefined,
)
console.log('ready')
process.stdin.on('end', () => process.exit(0)).resume()
