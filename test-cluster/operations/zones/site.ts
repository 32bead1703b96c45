// A site is a cluster with TLS and default timing, in which each node has its own network namespace
// and disk. It must be opened inside the namespaces that main.ts makes. Its processes, mounts and
// devices end with those, so nothing here is ever closed.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ProcessCluster } from '#cli/local-cluster'
import { makeCa, makeNodeCertificate } from '#engine'
import { Machine } from '#test-cluster/search/chaos/machine'
import { Network, type NetworkParts } from '#test-cluster/search/chaos/network'
import { ownSession } from '#test-cluster/search/chaos/programs'
import { NameServer } from '#test-cluster/rig/servers/name-server'

/** The receivers and the name server are at this address. Clients have another one. */
export const receiverAddress = '10.77.0.200'
/** No machine has this address, so packets that are routed through it vanish. */
const voidAddress = '10.77.0.250'
/** Each node may move to the address of its id plus this. */
export const spareAddressOffset = 50
const healthySyncMs = 2
/** This is `RestartSec` in deploy/schedd.service. */
const restartMs = 2_000

export interface SiteOptions {
  readonly nodes: number
  readonly replicas: number
  readonly directory: string
  readonly network: NetworkParts
  readonly machineLibrary: string
  /** The source folder of the version that the nodes run. */
  readonly program: string
}

export class Site {
  readonly ids: readonly number[]
  readonly network: Network
  readonly nameServer = new NameServer(() => ({ addresses: [receiverAddress] }))
  readonly #options: SiteOptions
  readonly #machines: readonly Machine[]
  authorityFile = ''
  #cluster: ProcessCluster | undefined

  constructor(options: SiteOptions) {
    assert.equal(process.pid, 1, 'a site changes mounts and routes, so it needs its own namespaces')
    this.#options = options
    this.ids = Array.from({ length: options.nodes }, (_, at) => at + 1)
    this.network = new Network(options.network, options.nodes)
    this.#machines = this.ids.map((id) => {
      const folder = join(options.directory, `machine-${id}`)
      return new Machine({ folder, library: options.machineLibrary, keepsUndo: false })
    })
  }

  get cluster(): ProcessCluster {
    return this.#cluster ?? assert.fail('the site is not open')
  }

  /** The option with which a client trusts the nodes. */
  get tls(): { readonly authority: string } {
    return { authority: readFileSync(this.authorityFile, 'utf8') }
  }

  async open(): Promise<void> {
    const { directory, nodes, replicas, program } = this.#options
    await this.#openNetwork()
    for (const id of this.ids) {
      mkdirSync(this.diskOf(id), { recursive: true })
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=20g', 'none', this.diskOf(id)])
      this.machineOf(id).setDisk({ syncDelayMs: healthySyncMs })
    }
    const subject = { cluster: 'local', days: 90 }
    this.authorityFile = makeCa(directory, subject).certificateFile
    this.#cluster = await ProcessCluster.create({
      nodes,
      replicationFactor: replicas,
      directory,
      hosts: this.ids.map((id) => this.network.addressOf(id)),
      webhook: { allowNetworks: [`${receiverAddress}/32`] },
      tls: (node) => {
        const hosts = [node, spareAddressOffset + node].map((at) => this.network.addressOf(at))
        const own = makeNodeCertificate(directory, { ...subject, node, hosts })
        return { ...own, authorityFile: this.authorityFile, clients: 'required' }
      },
      of: (id) => ({
        env: this.machineOf(id).env,
        launcher: [...ownSession, ...this.network.launcherOf(id)],
        program: () => program,
      }),
    })
    await this.#cluster.start()
  }

  async #openNetwork(): Promise<void> {
    await this.network.open()
    await this.network.ip(0, [`addr add ${receiverAddress}/24 dev sw0`])
    await this.nameServer.listen(receiverAddress)
    const settings = join(this.#options.directory, 'resolv.conf')
    writeFileSync(settings, `nameserver ${receiverAddress}\n`)
    execFileSync('mount', ['--bind', settings, '/etc/resolv.conf'])
  }

  machineOf(id: number): Machine {
    return this.#machines[id - 1] ?? assert.fail(`there is no node ${id}`)
  }

  diskOf(id: number): string {
    return join(this.#options.directory, `node-${id}`, 'data')
  }

  /** Loses all frames between a node and the other places, in both directions. */
  cut(id: number, others: readonly number[]): void {
    for (const other of others) {
      this.network.set([id, other], { cut: true })
      this.network.set([other, id], { cut: true })
    }
  }

  /** Silently loses the packets that leave a place and match a selector of `ip rule`. */
  async dropPackets(place: number, selector: string): Promise<void> {
    await this.network.ip(place, [
      `neigh replace ${voidAddress} lladdr 02:00:00:00:00:fa dev sw${place} nud permanent`,
      `rule add ${selector} lookup 9`,
      `route replace default via ${voidAddress} table 9`,
    ])
  }

  /** Counts the warnings of all nodes that have the given field. */
  countWarnings(field: string): number {
    const counts = this.cluster.processes.map((node) =>
      node.count('warning', (line) => field in line),
    )
    return counts.reduce((sum, count) => sum + count)
  }

  /** Kills a node, and starts it with a changed configuration file. */
  async restart(id: number, edit: (config: string) => string): Promise<void> {
    const node = this.cluster.process(id)
    await node.kill()
    writeFileSync(node.configPath, edit(readFileSync(node.configPath, 'utf8')))
    node.start()
  }

  /** Starts a node again if it ends, as systemd does. */
  supervise(id: number): void {
    const node = this.cluster.process(id)
    void node.ended().then(() => setTimeout(() => node.start(), restartMs))
  }
}
