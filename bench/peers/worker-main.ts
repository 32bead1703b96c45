// A worker process of a peer: `node worker-main.ts ID PORT URL [CONCURRENCY]`, with the port of its
// server and the receiver's address. Prints a line when it works; ends with its standard input.

import { deliverTo } from './delivery.ts'
import { peers } from './peers.ts'

const [id = '', port = '', url = '', concurrency] = process.argv.slice(2)
const peer = peers.find((each) => each.id === id)
if (peer === undefined) throw new Error(`there is no peer ${id}`)
await peer.work(Number(port), deliverTo(url), concurrency ? Number(concurrency) : undefined)
console.log('ready')
process.stdin.on('end', () => process.exit(0)).resume()
