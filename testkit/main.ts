#!/usr/bin/env node
// `schedd-testing`: a test cluster as a server, for tests in other languages.

import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'
import { testCluster } from './test-cluster.ts'
import type { TestCluster, TestClusterOptions } from './types.ts'

const usage = `Usage: schedd-testing [options]

Runs an empty schedd cluster in memory, on a clock that stands still until a test moves it:
  GET  /v1/testing/clock
  POST /v1/testing/clock:advance   {"duration": "30d"} or {"time": "2030-01-31T09:00:00Z"}
When it is ready it prints one line of JSON with "endpoint" (gRPC), "url" (REST) and "time".

Options:
  --start-time TIME        what the clock shows at first (default: now)
  --attempt-wait DURATION  how long the clock waits for a receiver or worker (default: 10s)
  --allow-host NAME        also send webhooks to this host; may be repeated
  --host ADDRESS           the address to listen on (default: 127.0.0.1)
  --port PORT              the port of gRPC (default: a free one)
  --rest-port PORT         the port of REST and the clock (default: a free one)
  --stdin                  open a new cluster in place of the last for each line of standard
                           input, such as {} or {"startTime": "2030-01-01T00:00:00Z"}
  --help                   show this text
`
const usageExit = 2
const stopSignals = ['SIGINT', 'SIGTERM']
const flags = {
  'start-time': { type: 'string' },
  'attempt-wait': { type: 'string' },
  'allow-host': { type: 'string', multiple: true },
  host: { type: 'string' },
  port: { type: 'string' },
  'rest-port': { type: 'string' },
  stdin: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const
const flagsByOption: Readonly<Record<string, string>> = {
  startTime: '--start-time',
  attemptWait: '--attempt-wait',
  allowHosts: '--allow-host',
  host: '--host',
  port: '--port',
  restPort: '--rest-port',
} satisfies Record<keyof TestClusterOptions, string>

async function main(): Promise<void> {
  const { values } = parseArgs({ options: flags })
  if (values.help === true) {
    process.stdout.write(usage)
    return
  }
  const { 'start-time': startTime, 'attempt-wait': attemptWait, host } = values
  const options = {
    ...(startTime !== undefined && { startTime }),
    ...(attemptWait !== undefined && { attemptWait }),
    ...(host !== undefined && { host }),
    allowHosts: values['allow-host'] ?? [],
    port: Number(values.port ?? 0),
    restPort: Number(values['rest-port'] ?? 0),
  }
  if (values.stdin === true) return await serveInTurn(options)
  const cluster = await testCluster(options)
  for (const signal of stopSignals) process.once(signal, () => void cluster.close().catch(fail))
  announce(cluster)
}

/**
 * Opens a cluster for each line of the input, until that ends. A suite of tests thus pays for the
 * start of this program once, and each test still has an empty cluster and a clock of its own.
 */
async function serveInTurn(defaults: TestClusterOptions): Promise<void> {
  const lines = createInterface({ input: process.stdin })
  for (const signal of stopSignals) process.once(signal, () => lines.close())
  let cluster: TestCluster | undefined
  for await (const line of lines) {
    // A fixed port has to be free first. Otherwise the old cluster is closed last, so that the new
    // one cannot get its port, where a client of the previous test may still call.
    const previous = cluster
    if (defaults.port || defaults.restPort) await previous?.close().catch(fail)
    try {
      cluster = await testCluster({ ...defaults, ...(JSON.parse(line) as TestClusterOptions) })
      announce(cluster)
    } catch (error) {
      process.stdout.write(`${JSON.stringify({ error: formatError(error) })}\n`)
    }
    await previous?.close().catch(fail)
  }
  await cluster?.close()
  process.stdin.destroy()
}

function announce({ endpoint, url, clock }: TestCluster): void {
  process.stdout.write(`${JSON.stringify({ endpoint, url, time: clock.now() })}\n`)
}

function formatError(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

function fail(error: unknown): void {
  const message = formatError(error).replace(
    /^\w+(?=:)/,
    (option) => flagsByOption[option] ?? option,
  )
  process.stderr.write(`schedd-testing: ${message}\n`)
  // Bad option values throw a RangeError, and `parseArgs` throws a TypeError for bad flags.
  process.exitCode = error instanceof RangeError || error instanceof TypeError ? usageExit : 1
}

main().catch(fail)
