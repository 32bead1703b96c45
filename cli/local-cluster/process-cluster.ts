// Runs a cluster of real schedd processes on this machine. It manages their ports, configuration
// and data directories. To make API calls, give its `endpoints` to the SDK.

import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { NodeProcess, type NodeProcessOptions } from './node-process.ts'

type PerNodeOption = 'launcher' | 'env' | 'onLine' | 'program'

export interface ClusterOptions {
  readonly nodes?: number
  /** The default is sixteen, as in an installed cluster. */
  readonly shards?: number | undefined
  readonly replicationFactor?: number
  /** The directory for all nodes' data. The default is a temporary one, which `close` removes. */
  readonly directory?: string
  /**
   * Node i, counted from 0, uses port `basePort + 10 * i` and the next two. By default, free ports
   * are chosen.
   */
  readonly basePort?: number
  /**
   * One address for each node, instead of loopback. Every node then uses the ports 7400 to 7402,
   * and runs as `insecure`, so the addresses must be those of a private network namespace.
   */
  readonly hosts?: readonly string[]
  /** The zone of each node. By default every node is in a different zone. */
  readonly zones?: readonly string[]
  /** The `host` setting of each node. Nodes with the same value count as sharing a machine. */
  readonly machines?: readonly string[] | undefined
  readonly name?: string
  readonly timing?: object
  readonly tasks?: object
  readonly webhook?: object
  readonly log?: object
  /** Overrides for the configuration's `secrets` section. By default a key file is generated. */
  readonly secrets?: object
  readonly access?: object
  /** Returns the `tls` section of a node's configuration. */
  readonly tls?: (id: number) => object
  readonly env?: Readonly<Record<string, string>>
  readonly execArguments?: readonly string[]
  /** Returns the process options that are specific to one node. */
  readonly of?: (id: number) => Pick<NodeProcessOptions, PerNodeOption>
  /** A file descriptor to which all nodes log. If it is set, their log events cannot be awaited. */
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

  /** Writes the nodes' configuration files and directories, but does not start the nodes. */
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
    const processes = nodes.map((node) => createNodeProcess(options, { directory, nodes, node }))
    return new ProcessCluster({ nodes, processes, directory, temporary, options })
  }

  /** Finds free loopback addresses for an additional node. */
  static async freeAddresses(): Promise<Pick<ClusterNode, 'client' | 'peer' | 'admin'>> {
    const [client, peer, admin] = (await choosePorts(1, undefined)).map((p) => `127.0.0.1:${p}`)
    return { client: client ?? '', peer: peer ?? '', admin: admin ?? '' }
  }

  /**
   * Prepares, but does not start, the process of a node that has been added to the running cluster.
   * Its configuration lists only itself and the first node.
   */
  prepareJoiningNode(node: ClusterNode, joinToken: string): NodeProcess {
    const [first] = this.nodes
    const nodes = first === undefined ? [node] : [first, node]
    const { directory } = this
    const { shards, replicationFactor } = clusterShape(this.options, this.nodes.length)
    const options = { ...this.options, shards, replicationFactor }
    const process = createNodeProcess(options, { directory, nodes, node, joinToken })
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

  /**
   * Starts the nodes that are not running, and waits until every node reports that all its shards
   * have a leader.
   */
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

  /**
   * Stops all nodes with SIGTERM, and with SIGKILL after `graceMs`. Then removes the data directory
   * if it is a temporary one.
   */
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

/**
 * Returns the path of the key with which the nodes encrypt secrets. The key is created on first use
 * and stored next to the data.
 */
function ensureKeyFile(directory: string): string {
  const path = join(directory, 'secrets.key')
  mkdirSync(directory, { recursive: true })
  if (!existsSync(path)) writeFileSync(path, randomBytes(32).toString('base64'), { mode: 0o600 })
  return path
}

function clusterShape(options: ClusterOptions, nodes: number) {
  return {
    shards: options.shards ?? 16,
    replicationFactor: options.replicationFactor ?? (nodes < 3 ? 1 : 3),
  }
}

interface ConfiguredNode {
  readonly directory: string
  /** The nodes that are listed in this node's configuration. */
  readonly nodes: readonly ClusterNode[]
  readonly node: ClusterNode
  readonly joinToken?: string
}

function createNodeProcess(options: ClusterOptions, configured: ConfiguredNode): NodeProcess {
  const { id } = configured.node
  const { env, execArguments, stdout, of } = options
  const own = of?.(id) ?? {}
  return new NodeProcess({
    id,
    directory: join(configured.directory, `node-${id}`),
    config: buildNodeConfig(options, configured),
    ...own,
    env: { ...env, ...own.env },
    ...(execArguments === undefined ? {} : { execArguments }),
    ...(stdout === undefined ? {} : { stdout }),
  })
}

function buildNodeConfig(options: ClusterOptions, configured: ConfiguredNode): object {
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
    tasks: options.tasks,
    webhook: { allowNetworks: ['127.0.0.0/8', '::1/128'], ...options.webhook },
    log: options.log ?? {},
    ...(options.tls === undefined ? {} : { tls: options.tls(node.id) }),
    ...(options.access === undefined ? {} : { access: options.access }),
    ...(options.hosts === undefined ? {} : { insecure: true }),
  }
}

async function choosePorts(nodes: number, base: number | undefined): Promise<number[]> {
  const count = nodes * 3
  if (base === undefined) return await freePorts(count)
  return Array.from({ length: count }, (_, i) => base + Math.floor(i / 3) * 10 + (i % 3))
}
