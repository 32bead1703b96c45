// Takes an aged store from 16 shards to 64 with the manual's commands, while producers retry. It
// then moves the clocks to the store's midnight, whose tasks must each run once.

import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { NodeProcess } from '#cli/local-cluster'
import type { SchedulerClient } from '#sdk'
import type { Figure } from '../distribution.ts'
import { type Lab, pause } from '../lab.ts'
import { ownBytes } from '../process-usage.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { checkArrivals, countDefault } from '../scenarios/midnight.ts'
import { AgedLab, agedNodeArguments } from './aged-lab.ts'
import { buildResult } from './restarts.ts'
import { dayMs, midnightMs, stoppedMs } from './shape.ts'

const newShardCount = 64
const producerCount = 8
const patienceMs = 3_600_000
const main = join(import.meta.dirname, '..', '..', 'cli', 'main.ts')

export const agedSplit: Scenario = {
  name: 'aged-split',
  summary: 'a cutover of an aged store from 16 shards to 64, while producers retry',
  isLong: true,
  nodeArguments: agedNodeArguments,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const { tasks: count = countDefault, stored: history = 3_000_000 } = options
  using aged = await AgedLab.prepare(lab, { history, midnight: count, backlog: 0 }, options)
  const urls = await lab.sink.slowHosts(aged.store.ports, 0)
  // No task is due or expires at this time, so the counts must stay the same.
  await aged.start(stoppedMs - dayMs)
  const { client, cluster, sink } = lab
  const before = (await client.countTasks({})).count
  const producers = new Producers(lab.newClient({ deadlineMs: patienceMs }), lab.hookUrl)
  const { figures } = await cutOver(lab, newShardCount)
  const ids = await producers.stop()
  const after = (await client.countTasks({})).count
  for (const id of ids) await client.getTask(id)
  figures.unshift({ name: 'longest wait of a write', value: producers.longestMs, unit: 'ms' })
  figures.push({ name: 'tasks that producers added', value: ids.length, unit: '' })

  await Promise.all(cluster.processes.map((node) => node.stop()))
  await aged.start(midnightMs)
  await runSchedctl(lab, cluster.process(1), 'cluster resume')
  await sink.waitForArrivals(count, 600_000)
  const scene = { prefix: 'midnight-', count, dueMs: midnightMs, urls }
  const { exactness } = await checkArrivals(lab, scene)
  const result = await buildResult(lab, figures, before + ids.length, after)
  const faults = [...result.faults, ...describeFaults(exactness)]
  if (exactness.duplicates > 0) faults.push(`${exactness.duplicates} tasks ran twice`)
  if ((await lab.terms()).length !== newShardCount) faults.push('the shards were not multiplied')
  return { ...result, exactness, faults }
}

/** Restores the cluster onto more shards, from a backup that it leaves in the folder `location`. */
export async function cutOver(
  lab: Lab,
  shards: number,
): Promise<{ figures: Figure[]; location: string }> {
  const { cluster } = lab
  const figures: Figure[] = []
  const time = async <T>(name: string, act: () => Promise<T>): Promise<T> => {
    const beganMs = performance.now()
    const result = await act()
    figures.push({ name, value: performance.now() - beganMs, unit: 'ms' })
    return result
  }
  const location = join(cluster.directory, `backups-${shards}`)
  mkdirSync(location)
  const first = cluster.process(1)
  await runSchedctl(lab, first, 'cluster pause --refuse-writes')
  const { stderr } = await time('backup', () =>
    runSchedctl(lab, first, 'backup create --wait -d', location),
  )
  const backupId = /backup\/(\S+)/.exec(stderr)?.[1] ?? ''
  await time('stop', () => Promise.all(cluster.processes.map((node) => node.stop())))
  const memoryBytes: number[] = []
  const restore = async (node: NodeProcess): Promise<void> => {
    const config = JSON.parse(readFileSync(node.configPath, 'utf8')) as { cluster: object }
    config.cluster = { ...config.cluster, name: `bench-${shards}`, shards }
    writeFileSync(node.configPath, JSON.stringify(config))
    rmSync(join(node.directory, 'data'), { recursive: true })
    const paths = ['-c', node.configPath, '-d', location]
    const running = runSchedctl(lab, node, `backup restore --cutover ${backupId}`, ...paths)
    while ((await Promise.race([running, pause(500)])) === undefined) {
      memoryBytes.push(ownBytes(running.child.pid ?? 0))
    }
  }
  await time('restore', () => Promise.all(cluster.processes.map(restore)))
  await time('start', () => cluster.start())
  // If the memory grew with the store, each quarter of the restore would need more than the last.
  for (const quarter of [1, 2, 3, 4]) {
    const size = memoryBytes.length / 4
    const value = Math.max(...memoryBytes.slice((quarter - 1) * size, quarter * size)) / 2 ** 20
    figures.push({ name: `memory of a restore, quarter ${quarter}`, value, unit: 'MiB' })
  }
  return { figures, location }
}

/** Runs schedctl in a node's folder, where it gets that node's shifted clock. */
function runSchedctl({ cluster }: Lab, node: NodeProcess, line: string, ...more: string[]) {
  const args = [main, '-e', cluster.endpoints.join(), ...line.split(' '), ...more]
  const options = { cwd: node.directory, env: { XDG_CONFIG_HOME: node.directory } }
  return promisify(execFile)(process.execPath, [...agedNodeArguments, ...args], options)
}

/** Creates tasks for next month, and leaves all retrying to the client. */
class Producers {
  longestMs = 0
  readonly #ids: string[] = []
  readonly #loops: Promise<unknown>
  #isStopped = false

  constructor(client: SchedulerClient, webhook: string) {
    const produce = async (): Promise<void> => {
      while (!this.#isStopped) {
        const beganMs = performance.now()
        const { taskId } = await client.createTask({ webhook, at: midnightMs + 30 * dayMs })
        this.longestMs = Math.max(this.longestMs, performance.now() - beganMs)
        this.#ids.push(taskId)
        await pause(10)
      }
    }
    this.#loops = Promise.all(Array.from({ length: producerCount }, produce))
    // `stop` reports a failure.
    this.#loops.catch(() => {})
  }

  /** Returns the ids of all acknowledged tasks. */
  async stop(): Promise<readonly string[]> {
    this.#isStopped = true
    await this.#loops
    return this.#ids
  }
}
