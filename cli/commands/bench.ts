// `schedctl bench`: measures a running cluster under a load that leaves nothing behind.

import { randomUUID } from 'node:crypto'
import { command, type Options } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import type { LoadResult } from '../tools/load-test.ts'
import type { Json, Kind } from '../output/output.ts'
import { openClient, type Session } from '../session/session.ts'
import { parseOptionalDuration } from '../input/times.ts'
import { parseOptionalNumber } from '../input/values.ts'

/** The limit is low because the cluster may be in use. For a stress test, use `npm run bench`. */
const perSecondMax = 5_000
const forMsMax = 600_000
const payloadBytesMax = 65_536

const benchOptions = {
  '--rate <per second>': { help: `tasks per second, up to ${perSecondMax}`, default: '100' },
  '--for <duration>': { help: 'duration, up to 10m', default: '10s' },
  '--size <bytes>': { help: 'payload size of each task', default: '100' },
}

export const benchCommand = command({
  usage: 'bench',
  summary: 'measure the cluster with tasks in a temporary namespace',
  options: benchOptions,
  examples: ['bench --rate 500 --for 1m'],
  run: bench,
})

async function bench(session: Session, options: Options<typeof benchOptions>): Promise<void> {
  const perSecond = requireInRange(
    parseOptionalNumber(options.rate, '--rate'),
    '--rate',
    perSecondMax,
  )
  const forMs = requireInRange(parseOptionalDuration(options.for, '--for'), '--for', forMsMax)
  const payloadBytes = requireInRange(
    parseOptionalNumber(options.size, '--size'),
    '--size',
    payloadBytesMax,
  )
  const { endpoints } = session.settings
  const { LoadTest } = await import('../tools/load-test.ts')
  const namespace = `bench-${randomUUID().slice(0, 8)}`
  const seconds = forMs / 1_000
  session.out.note(
    `namespace ${namespace}: ${perSecond} tasks a second for ${seconds} s, run by this process; ` +
      'deleted afterwards. Ctrl-C ends it and cleans up.',
  )
  // Ctrl-C aborts the session's calls, so the test needs its own client to clean up afterwards.
  const { readClientSecurity } = await import('../settings/client-security.ts')
  const security = readClientSecurity(session.settings)
  const client = await openClient({ ...session.settings, namespace })
  let isInterrupted = false
  const pause = async (ms: number): Promise<boolean> => {
    isInterrupted ||= await session.interrupted(ms)
    return isInterrupted
  }
  try {
    const load = { endpoints, namespace, perSecond, forMs, payloadBytes, security }
    const result = await new LoadTest(client, load).run(pause)
    await session.out.printOne(benchKind, summarizeResult(namespace, result))
    for (const error of result.errors) session.out.note(`warning: ${error}`)
    if (isInterrupted) process.exitCode = exitCodes.interrupted
    else if (result.lost > 0) process.exitCode = exitCodes.failed
  } finally {
    client.close()
  }
}

function requireInRange(value: number | undefined, option: string, max: number): number {
  if (value !== undefined && value >= 1 && value <= max) return value
  throw new UsageError(`${option} is out of range`, `it must be 1 to ${max}`, 'give another value')
}

function summarizeResult(namespace: string, result: LoadResult): Json {
  const { created, lost, doubled, ackMs, dispatchDelayMs, readMs } = result
  return {
    namespace,
    created,
    lost,
    doubled,
    latenessMs: computePercentiles(dispatchDelayMs), // released name
    ackMs: computePercentiles(ackMs),
    readMs: computePercentiles(readMs),
  }
}

interface Percentiles {
  readonly p50: number
  readonly p99: number
  readonly max: number
}

function computePercentiles(values: readonly number[]): Percentiles | undefined {
  if (values.length === 0) return undefined
  const sorted = Float64Array.from(values).sort()
  const at = (share: number): number =>
    Math.round((sorted[Math.ceil(share * sorted.length) - 1] ?? 0) * 10) / 10
  return { p50: at(0.5), p99: at(0.99), max: at(1) }
}

const formatPercentiles = (value: unknown): string => {
  if (value === undefined) return 'none'
  const { p50, p99, max } = value as Percentiles
  return `p50 ${p50} ms, p99 ${p99} ms, max ${max} ms`
}

const benchKind: Kind = {
  name: 'bench',
  plural: 'results',
  idField: 'namespace',
  columns: [
    { header: 'CREATED', cell: (item) => String(item['created']) },
    { header: 'LOST', cell: (item) => String(item['lost']) },
    { header: 'DOUBLED', cell: (item) => String(item['doubled']) },
    { header: 'LATENESS', cell: (item) => formatPercentiles(item['latenessMs']) }, // released name
    { header: 'ACK', cell: (item) => formatPercentiles(item['ackMs']) },
    { header: 'READ', cell: (item) => formatPercentiles(item['readMs']) },
  ],
  details: (item) => [
    ['Tasks', String(item['created'])],
    ['Lost', String(item['lost'])],
    ['Run twice', String(item['doubled'])],
    ['Dispatch delay', formatPercentiles(item['latenessMs'])], // released name
    ['Created in', formatPercentiles(item['ackMs'])],
    ['Read in', formatPercentiles(item['readMs'])],
  ],
}
