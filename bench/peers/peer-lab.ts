// The setup in which a benchmark scenario measures another scheduler (a peer). It starts and stops
// the peer's servers and worker processes, and the same webhook receiver that is used for schedd.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { MissingTool } from '../../test-cluster/rig/servers/missing-tool.ts'
import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'
import { CostMeter } from '../cost-meter.ts'
import { type Exactness, IdBitmap } from '../id-bitmap.ts'
import { pause } from '../lab.ts'
import { MemoryWatch } from '../memory-watch.ts'
import type { Customers } from '../realistic/customers.ts'
import { Sink } from '../sink.ts'
import type { DueTask, Refusal, Subject } from '../subject.ts'
import type { Peer, PeerClient } from './peer.ts'

const pollMs = 50
/** A schedd node sends this many webhooks at once to each receiver, and so may each worker. */
const concurrencyPerHost = 64
/** More slots would only open more connections to each host, and the handshakes fill the CPU. */
const concurrencyForCustomers = 256

/** The primary server, followed by its replicas. */
type Servers = [ServerProcess, ...ServerProcess[]]

export class PeerLab implements Subject {
  readonly sink: Sink
  readonly memory: MemoryWatch = new MemoryWatch(() => this.pids)
  private readonly peer: Peer
  private readonly servers: Servers
  private readonly client: PeerClient
  private readonly workers: ChildProcess[] = []
  private readonly meters: CostMeter[] = []
  /** Maps the scenario's name for each task from `add` to the peer's id for it. */
  private readonly ownIds = new Map<string, string>()

  private constructor(peer: Peer, sink: Sink, servers: Servers, client: PeerClient) {
    this.peer = peer
    this.sink = sink
    this.servers = servers
    this.client = client
  }

  static async open(peer: Peer, customers?: Customers): Promise<PeerLab> {
    const server = await peer.startServer()
    const servers: Servers = [server]
    while (peer.startReplica && servers.length < 3)
      servers.push(await peer.startReplica(server.port))
    const lab = new PeerLab(
      peer,
      await Sink.start(customers),
      servers,
      await peer.connect(server.port),
    )
    try {
      for (let i = 0; i < peer.workers; i += 1) await lab.startWorker()
    } catch (error) {
      await lab.close()
      throw error
    }
    return lab
  }

  async addMany(tasks: readonly DueTask[]): Promise<readonly Refusal[]> {
    await this.client.addMany(tasks)
    return []
  }

  async add(task: DueTask): Promise<void> {
    this.ownIds.set(task.taskId, await this.client.add(task))
  }

  async cancel(taskId: string): Promise<void> {
    await this.client.cancel(this.ownIds.get(taskId) ?? taskId)
  }

  async addDaily(schedules: readonly DueTask[]): Promise<void> {
    const add = this.client.addDaily?.bind(this.client)
    if (add === undefined) throw new MissingTool('schedules', 'they are not due to the second')
    await Promise.all(schedules.map(add))
  }

  async restart(): Promise<void> {
    await this.stopWorkers()
    const { customers, slowHostCount } = this.sink
    const concurrency = customers ? concurrencyForCustomers : concurrencyPerHost * slowHostCount
    for (let i = 0; i < this.peer.workers; i += 1) await this.startWorker(concurrency)
  }

  async storedExactness(prefix: string, count: number): Promise<Exactness> {
    const bitmap = new IdBitmap(prefix, count)
    for await (const id of this.client.waitingIds()) if (id.startsWith(prefix)) bitmap.mark(id)
    return bitmap.exactness()
  }

  async quiet(timeoutMs = 30_000): Promise<void> {
    const untilMs = performance.now() + timeoutMs
    while ((await this.client.openCount()) > 0) {
      if (performance.now() > untilMs) throw new Error(`it did not come to rest in ${timeoutMs} ms`)
      await pause(pollMs)
    }
  }

  async startMeter(): Promise<CostMeter> {
    const meter = await CostMeter.start({
      nodes: this.pids,
      generator: process.pid,
      sink: this.sink.pid,
      adminUrls: [],
    })
    this.meters.push(meter)
    return meter
  }

  async close(): Promise<void> {
    this.memory.stop()
    for (const meter of this.meters) meter.stop()
    await this.stopWorkers()
    await this.client.close()
    for (const server of this.servers) await server.stop()
    await this.sink.stop()
  }

  private get pids(): number[] {
    return [...this.servers, ...this.workers].map(({ pid }) => pid ?? 0)
  }

  private async stopWorkers(): Promise<void> {
    for (const worker of this.workers.splice(0)) {
      if (worker.exitCode !== null || worker.signalCode !== null) continue
      worker.kill('SIGKILL')
      await once(worker, 'exit')
    }
  }

  private async startWorker(concurrency?: number): Promise<void> {
    const { id } = this.peer
    const main = join(import.meta.dirname, 'worker-main.ts')
    const args = [main, id, `${this.servers[0].port}`, this.sink.url, `${concurrency ?? ''}`]
    const worker = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.workers.push(worker)
    const lines = createInterface({ input: worker.stdout })
    await new Promise<void>((resolve, reject) => {
      lines.once('line', () => resolve())
      worker.once('error', reject)
      worker.once('exit', (code) => reject(new Error(`a worker of ${id} ended with ${code}`)))
    })
  }
}
