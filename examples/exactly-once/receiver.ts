// Receives the webhooks that charge orders. Any number of instances may share the port:
//   DATABASE_URL=… WEBHOOK_SECRET=whsec_… PORT=8080 node examples/exactly-once/receiver.ts

import { createServer } from 'node:http'
import { Pool } from 'pg'
import { createReceiver, postgresStore } from '#sdk/receiver'
import { charge, createTables, type Order } from './shop.ts'

const pool = new Pool({ connectionString: process.env['DATABASE_URL'] })
// An idle connection broke; the pool replaces it.
pool.on('error', (error) => console.error('database:', error.message))
await createTables(pool)

const secret = process.env['WEBHOOK_SECRET']
const receiver = createReceiver({
  secrets: secret === undefined ? 'UNSIGNED' : [secret],
  store: postgresStore({ connect: () => pool.connect() }),
  handle: async (task, transaction) => {
    await charge(transaction, task.json() as Order)
    return { body: { charged: true } }
  },
})

// Keep idle connections longer than a load balancer does, or it would now and then answer 502.
const server = createServer({ keepAliveTimeout: 620_000 }, receiver.node)
const port = Number(process.env['PORT'] ?? 8080)
server.listen({ port, host: '127.0.0.1', reusePort: true }, () => console.log('ready'))
