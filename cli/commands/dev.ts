// `schedctl dev`: a three-node cluster on this machine, with `--demo` a receiver and live tasks.
// Only the data directory outlives it, and the next start reuses that.

import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from 'commander'
import { errorMessage } from '../process/failure.ts'

interface DevOptions {
  readonly nodes: string
  readonly port: string
  readonly directory: string
  readonly demo?: boolean
}

const defaultPort = '7400'
/** The demo's receiver listens this far above the first port. */
const demoPortOffset = 90
/** A node that exits, or is killed as an experiment, is restarted after this. */
const restartDelayMs = 10_000
const finalizeDelayMs = 200
const finalizeTriesMax = 150

export function registerDev(program: Command): void {
  program
    .command('dev')
    .description('run a local cluster of three nodes')
    .option('--nodes <count>', 'number of nodes: 1, 3 or 5', '3')
    .option(
      '--port <port>',
      "first of node 1's three ports; each further node adds 10",
      defaultPort,
    )
    .option('--directory <path>', 'data directory', join('.schedd', 'dev'))
    .option('--demo', 'start a webhook receiver and fire tasks at it')
    .action(async (options: DevOptions) => {
      process.exitCode = await dev(options)
    })
}

async function dev(options: DevOptions): Promise<number> {
  const askedNodes = Number(options.nodes)
  const port = Number(options.port)
  if (![1, 3, 5].includes(askedNodes))
    return reportUsageError(`--nodes must be 1, 3 or 5, not ${options.nodes}`)
  if (!Number.isInteger(port) || port < 1024 || port > 65_000) {
    return reportUsageError(`--port must be 1024 to 65000, not ${options.port}`)
  }
  const { ProcessCluster } = await import('../local-cluster/index.ts')
  const directory = resolve(options.directory)
  const known = existsSync(join(directory, 'node-1', 'data', 'node.json'))
  const earlier = known ? readEarlierSize(directory, askedNodes) : undefined
  // Further empty nodes could found a second cluster of the same name, and an upgrade would wait for
  // nodes that are left out.
  const nodes = earlier?.nodes ?? askedNodes
  // Ctrl-C should not wait long for a receiver that sits at a breakpoint.
  const timing = { stopTimeoutMs: 3_000 }
  const cluster = await ProcessCluster.create({
    nodes,
    shards: earlier?.shards,
    directory,
    basePort: port,
    name: 'dev',
    timing,
  })
  const say = (text: string): void => {
    process.stdout.write(`${text}\n`)
  }
  say(`schedd dev: ${countNodes(nodes)}, data in ${options.directory}`)
  say(known ? 'found the data of an earlier run' : 'starting with empty data directories')
  if (nodes !== askedNodes)
    say(`warning: that run had ${countNodes(nodes)}; for ${askedNodes}, give another --directory`)
  const warn = (error: unknown): void =>
    say(`warning: the features of this version stay off: ${errorMessage(error)}`)
  const ended = untilInterrupted()
  try {
    const started = cluster
      .start()
      .then(() => (known ? finalize(cluster.endpoints).catch(warn) : undefined))
    const isInterrupted = await Promise.race([started, ended.then(() => true)])
    if (isInterrupted === true) return await cluster.close().then(() => 0)
  } catch (error) {
    await cluster.close()
    process.stderr.write(`the cluster did not start: ${errorMessage(error)}\n`)
    return 1
  }
  const dashboard = `http://${cluster.nodes[0]?.admin ?? ''}/`
  const stopped = { value: false }
  for (const node of cluster.processes) {
    const { zone, client, admin } = cluster.nodes[node.id - 1] ?? {}
    say(`  node ${node.id}  ${zone}  grpc ${client}  http ${admin}  pid ${node.pid ?? '?'}`)
    watchNode({ node, say, stopped })
  }
  say(`  dashboard ${dashboard}`)
  if (options.port !== defaultPort) {
    const urls = cluster.nodes.map(({ admin }) => `http://${admin}`)
    say('to reach these ports, applications and schedctl need:')
    say(`  export SCHEDD_ENDPOINTS=${urls.join()} SCHEDCTL_ENDPOINTS=${cluster.endpoints.join()}`)
  }
  const demo = new AsyncDisposableStack()
  if (options.demo === true) {
    const { runDemo } = await import('./dev-demo.ts')
    const { endpoints, processes } = cluster
    const receiverPort = port + demoPortOffset
    const settings = { say, dashboard, endpoints, receiverPort, pid: processes[0]?.pid }
    try {
      await Promise.race([runDemo(settings, demo), ended])
    } catch (error) {
      if ((error as { readonly code?: string }).code === 'EADDRINUSE') {
        // Otherwise this process would keep restarting the nodes forever.
        stopped.value = true
        await demo.disposeAsync()
        await cluster.close()
        return reportTakenPort(receiverPort)
      }
      say(`warning: the cluster runs, but a part of the demo is missing: ${errorMessage(error)}`)
    }
  }
  say('')
  say('Ctrl-C stops everything; the data stays.')
  await ended
  stopped.value = true
  say('\nstopping …')
  await demo.disposeAsync()
  await cluster.close()
  say('stopped')
  return 0
}

const countNodes = (count: number): string => `${count} ${count === 1 ? 'node' : 'nodes'}`

/**
 * Turns on this version's features in the data of an earlier one. A real cluster leaves that to its
 * operator, who may want to roll back.
 */
async function finalize(endpoints: readonly string[]): Promise<void> {
  const { SchedulerClient, SchedulerError } = await import('#sdk')
  const client = new SchedulerClient({ endpoints: [...endpoints] })
  await using closing = new AsyncDisposableStack()
  closing.defer(() => client.close())
  const { clusterVersion, nodes, answeringNodeId } = await client.call('GetClusterStatus', {})
  const own = nodes.find(({ nodeId }) => nodeId === answeringNodeId)
  if (own?.version === clusterVersion) return
  for (let tryCount = 1; ; tryCount += 1) {
    try {
      return void (await client.call('FinalizeUpgrade', {}))
    } catch (error) {
      // A node can be ready before each of its peers has answered its ping.
      const isEarly = error instanceof SchedulerError && error.code === 'NODE_TOO_OLD'
      if (!isEarly || tryCount === finalizeTriesMax) throw error
      await sleep(finalizeDelayMs)
    }
  }
}

/** A cluster keeps its number of shards for life. Before 0.8.0, a single node got only one. */
function readEarlierSize(
  directory: string,
  nodes: number,
): { nodes: number; shards: number } | undefined {
  const path = join(directory, 'node-1', 'schedd.json')
  try {
    const { cluster } = JSON.parse(readFileSync(path, 'utf8')) as {
      cluster: { nodes: unknown[]; shards: number }
    }
    return { nodes: cluster.nodes.length, shards: cluster.shards }
  } catch {
    // Earlier versions did not need this file to open their data.
    return nodes === 1 ? { nodes, shards: 1 } : undefined
  }
}

interface WatchedNode {
  readonly id: number
  readonly pid: number | undefined
  start(): void
  ended(): Promise<number | string>
  event(name: string): Promise<unknown>
}

/** Reports a node's exit and restarts it, as an init system would. */
function watchNode(options: {
  readonly node: WatchedNode
  readonly say: (text: string) => void
  readonly stopped: { readonly value: boolean }
}): void {
  const { node, say, stopped } = options
  const watch = async (): Promise<void> => {
    const how = await node.ended()
    if (stopped.value) return
    const seconds = restartDelayMs / 1_000
    say(`  node ${node.id} ended (${how}); the others go on. It comes back in ${seconds} s`)
    await sleep(restartDelayMs)
    if (stopped.value) return
    node.start()
    watchNode(options)
    await node.event('ready')
    say(`  node ${node.id} is back (pid ${node.pid ?? '?'}) and has caught up`)
  }
  watch().catch((error: unknown) => say(`  node ${node.id}: ${errorMessage(error)}`))
}

function untilInterrupted(): Promise<void> {
  return new Promise((done) => {
    process.once('SIGINT', () => done())
    process.once('SIGTERM', () => done())
  })
}

function reportUsageError(message: string): number {
  process.stderr.write(`${message}\nsee "schedctl dev --help"\n`)
  return 2
}

function reportTakenPort(receiverPort: number): number {
  process.stderr.write(
    `the demo did not start: port ${receiverPort} is taken, where it receives webhooks.\n` +
      'Is another one running? End it, or choose other ports with --port\n',
  )
  return 1
}
