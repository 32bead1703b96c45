// Checks that one packaged node with TLS and backups stays within its `node.memory` under the load
// that docs/operate/one-server.md promises, and prints what it takes while it is idle.
//   npm run small-server -- --memory 512MiB --minutes 30

import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { setupTools } from '#engine'
import { builtProgram } from '../../test-cluster/operations/packages/built.ts'
import { freePortRange } from '../../test-cluster/rig/port-range.ts'
import { playLoad } from './load.ts'
import { type Server, startServer } from './server.ts'

const { values: options } = parseArgs({
  options: {
    memory: { type: 'string', default: '512MiB' },
    minutes: { type: 'string', default: '30' },
    'idle-seconds': { type: 'string', default: '60' },
    /** A folder that `npm run build` has written. By default, the sources are built first. */
    program: { type: 'string' },
    port: { type: 'string' },
  },
})

const formatMib = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`

/** Gives the node as long to settle as it then measures. */
async function reportIdle(server: Server, when: string): Promise<void> {
  const idleMs = 1_000 * Number(options['idle-seconds'])
  if (idleMs === 0) return
  await setTimeout(idleMs)
  const beforeMs = server.readCpuMs()
  await setTimeout(idleMs)
  const percent = (100 * (server.readCpuMs() - beforeMs)) / idleMs
  const memory = formatMib(server.readResidentBytes())
  console.log(`idle ${when}: ${memory}, ${percent.toFixed(1)} % of a core`)
}

async function check(server: Server): Promise<string[]> {
  await reportIdle(server, 'before the load')
  const report = (text: string): void => {
    const [now, peak] = [server.readResidentBytes(), server.readPeakBytes()].map(formatMib)
    console.log(`${text}; ${now}, at most ${peak}`)
  }
  const faults = await playLoad(server, 60_000 * Number(options.minutes), report)
  await reportIdle(server, 'after the load')
  const peakBytes = server.readPeakBytes()
  console.log(`peak resident memory: ${formatMib(peakBytes)} of ${options.memory}`)
  if (peakBytes === 0) faults.push('the node has ended')
  if (peakBytes > setupTools.parseMemory(options.memory)) faults.push('the node took too much')
  return faults
}

const server = await startServer({
  program: options.program === undefined ? await builtProgram() : resolve(options.program),
  port: Number(options.port ?? (await freePortRange(3))[0]),
  memory: options.memory,
})
const faults = await check(server).catch((error: unknown) => [String(error)])
await server.stop({ keepsFiles: faults.length > 0 })
for (const fault of faults) console.log(fault)
console.log(faults.length === 0 ? 'HOLDS' : `FAILS: the node's files are in ${server.root}`)
process.exit(faults.length === 0 ? 0 : 1)
