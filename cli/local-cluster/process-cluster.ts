// N real schedd processes on loopback, each in a zone and a data directory of its own.
// Owns: ports, directories, the processes it started.  Does not: talk to them (the SDK does).

import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { NodeProcess, type NodeProcessOptions } from './node-process.ts'

type OfOneNode = 'launcher' | 'env' | 'onLine' | 'program'

export interface ClusterOptions {
  readonly nodes?: number
  readonly shards?: number
  readonly replicationFactor?: number
  /** Where the data lies; a temporary directory, removed at the end, when not given. */
  readonly directory?: string
  /**
   * Ports of node i are base + 10 i and the two after it; free ones are looked for when not given.
   */
  readonly basePort?: number
  /** Where nodes are not on loopback: one address for each, with the ports 7400 to 7402. */
  readonly hosts?: readonly string[]
  /** One for each node; a zone of its own for each when not given. */
  readonly zones?: readonly string[]
  /** The `host` of each node, where several are to count as one machine. */
  readonly machines?: readonly string[] | undefined
  readonly name?: string
  readonly timing?: object
  readonly webhook?: object
  readonly log?: object
  /** Instead of a key that is made here. */
  readonly secrets?: object
  readonly access?: object
  /** The section `tls` of each node. */
  readonly tls?: (id: number) => object
  readonly env?: Readonly<Record<string, string>>
  readonly execArguments?: readonly string[]
  /** What is different for one node. */
  readonly of?: (id: number) => Pick<NodeProcessOptions, OfOneNode>
  /** A descriptor that all nodes log to; their events are not seen then. */
  readonly stdout?: number
}

export interface ClusterNode {
  readonly id: number
  readonly zone: string
  readonly host?: string
  readonly client: string
  readonly peer: string
  readonly admin: string
}

export class ProcessCluster {
  readonly nodes: ClusterNode[]
  readonly processes: NodeProcess[]
  readonly directory: string
  private readonly temporary: boolean
  private readonly options: ClusterOptions

  private constructor(parts: {
    readonly nodes: ClusterNode[]
    readonly processes: NodeProcess[]
    readonly directory: string
    readonly temporary: boolean
    readonly options: ClusterOptions
  }) {
    this.nodes = parts.nodes
    this.processes = parts.processes
    this.directory = parts.directory
    this.temporary = parts.temporary
    this.options = parts.options
  }

  /** Makes configuration and directories; starts nothing yet. */
  static async create(options: ClusterOptions = {}): Promise<ProcessCluster> {
    const count = options.nodes ?? 3
    const temporary = options.directory === undefined
    const directory = options.directory ?? mkdtempSync(join(tmpdir(), 'schedd-'))
    const { hosts } = options
    const ports = hosts === undefined ? await choosePorts(count, options.basePort) : []
    const nodes = Array.from({ length: count }, (_, i): ClusterNode => {
      const at = (place: number): string =>
        hosts === undefined ? `127.0.0.1:${ports[i * 3 + place]}` : `${hosts[i]}:${7_400 + place}`
      const zone = options.zones?.[i] ?? `zone-${String.fromCharCode(97 + (i % 26))}`
      const host = options.machines?.[i]
      return { id: i + 1, zone, ...(host && { host }), client: at(0), peer: at(1), admin: at(2) }
    })
    const processes = nodes.map((node) => processOf(options, { directory, nodes, node }))
    return new ProcessCluster({ nodes, processes, directory, temporary, options })
  }

  /** Addresses for a node that is to join. */
  static async freeAddresses(): Promise<Pick<ClusterNode, 'client' | 'peer' | 'admin'>> {
    const [client, peer, admin] = (await choosePorts(1, undefined)).map((p) => `127.0.0.1:${p}`)
    return { client: client ?? '', peer: peer ?? '', admin: admin ?? '' }
  }

  /** A node that was added to the running cluster: it knows one other node. Starts nothing. */
  joining(node: ClusterNode, joinToken: string): NodeProcess {
    const [first] = this.nodes
    const nodes = first === undefined ? [node] : [first, node]
    const { directory } = this
    const { shards, replicationFactor } = clusterShape(this.options, this.nodes.length)
    const options = { ...this.options, shards, replicationFactor }
    const process = processOf(options, { directory, nodes, node, joinToken })
    this.nodes.push(node)
    this.processes.push(process)
    return process
  }

  /** Client addresses of all nodes. */
  get endpoints(): string[] {
    return this.nodes.map((node) => node.client)
  }

  process(id: number): NodeProcess {
    const found = this.processes.find((process) => process.id === id)
    if (found === undefined) throw new Error(`there is no node ${id}`)
    return found
  }

  /** Starts what does not run and waits until every node says that all its shards have a leader. */
  async start(): Promise<void> {
    for (const process of this.processes) if (!process.running) process.start()
    await this.ready()
  }

  async ready(): Promise<void> {
    await Promise.all(this.processes.map((process) => process.event('ready')))
  }

  async restart(id: number): Promise<void> {
    const process = this.process(id)
    process.start()
    await process.event('ready')
  }

  async killAll(): Promise<void> {
    await Promise.all(this.processes.map((process) => process.kill()))
  }

  /** Stops all (SIGTERM, then SIGKILL after `graceMs`) and removes a temporary directory. */
  async close(graceMs = 10_000): Promise<void> {
    const force = setTimeout(() => {
      for (const process of this.processes) process.signal('SIGKILL')
    }, graceMs)
    await Promise.all(
      this.processes.filter((process) => process.running).map((process) => process.stop()),
    )
    clearTimeout(force)
    if (this.temporary) rmSync(this.directory, { recursive: true, force: true })
  }
}

/** What the nodes seal secrets with: made once, and kept as long as the data. */
function ensureKeyFile(directory: string): string {
  const path = join(directory, 'secrets.key')
  mkdirSync(directory, { recursive: true })
  if (!existsSync(path)) writeFileSync(path, randomBytes(32).toString('base64'), { mode: 0o600 })
  return path
}

function clusterShape(options: ClusterOptions, nodes: number) {
  return {
    shards: options.shards ?? (nodes === 1 ? 1 : 16),
    replicationFactor: options.replicationFactor ?? (nodes < 3 ? 1 : 3),
  }
}

interface ConfiguredNode {
  readonly directory: string
  /** Those that its configuration names. */
  readonly nodes: readonly ClusterNode[]
  readonly node: ClusterNode
  readonly joinToken?: string
}

function processOf(options: ClusterOptions, configured: ConfiguredNode): NodeProcess {
  const { id } = configured.node
  const { env, execArguments, stdout, of } = options
  const own = of?.(id) ?? {}
  return new NodeProcess({
    id,
    directory: join(configured.directory, `node-${id}`),
    config: nodeConfig(options, configured),
    ...own,
    env: { ...env, ...own.env },
    ...(execArguments === undefined ? {} : { execArguments }),
    ...(stdout === undefined ? {} : { stdout }),
  })
}

function nodeConfig(options: ClusterOptions, configured: ConfiguredNode): object {
  const { directory, nodes, node, joinToken } = configured
  const dataDirectory = join(directory, `node-${node.id}`, 'data')
  return {
    node: { id: node.id, dataDirectory, ...(joinToken === undefined ? {} : { joinToken }) },
    secrets: { keyFile: ensureKeyFile(directory), ...options.secrets },
    cluster: {
      name: options.name ?? 'local',
      nodes,
      ...clusterShape(options, nodes.length),
    },
    timing: options.timing ?? {},
    webhook: { allowNetworks: ['127.0.0.0/8', '::1/128'], ...options.webhook },
    log: options.log ?? {},
    ...(options.tls === undefined ? {} : { tls: options.tls(node.id) }),
    ...(options.access === undefined ? {} : { access: options.access }),
  }
}

async function choosePorts(nodes: number, base: number | undefined): Promise<number[]> {
  const count = nodes * 3
  if (base === undefined) return await freePorts(count)
  return Array.from({ length: count }, (_, i) => base + Math.floor(i / 3) * 10 + (i % 3))
}
