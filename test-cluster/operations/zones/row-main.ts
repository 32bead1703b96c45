// Runs one row on a new cluster, inside the namespaces that main.ts has made for it. It leaves its
// result, its observations and the nodes' logs in the site's directory.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { SchedulerClient } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { Application, centralShard } from './application.ts'
import { judge, promisedMs } from './judge.ts'
import { rows } from './rows.ts'
import { Site, type SiteOptions } from './site.ts'
import type { RowResult } from './table.ts'

/** New processes are slow, and would set too low a standard for the calls. */
const warmUpMs = 10_000
const healthyMs = 8_000
const sickMs = promisedMs + 15_000

// The input ends when main.ts does, however it was stopped.
process.stdin.resume().once('end', () => process.exit(1))

const [name, json = ''] = process.argv.slice(2)
const options = JSON.parse(json) as SiteOptions
const row = rows.find((one) => one.name === name) ?? assert.fail(`there is no row ${name}`)
const site = new Site(options)
await site.open()
const sick = await findCentralNode()
const peers = site.ids.filter((id) => id !== sick)
const application = new Application([sick, ...peers].map(formatEndpoint), site.tls)
await application.start(sick)

const load = application.run(warmUpMs + healthyMs + sickMs)
await delay(warmUpMs + healthyMs)
const faultMs = Date.now()
await row.inflict({ site, sick, peers, address: site.network.addressOf(sick) })
await load
const problems = await listProblems().catch(({ message }: Error) => [`no answer: ${message}`])
const { due, starts } = application
const calls = application.calls.filter(({ beganMs }) => beganMs >= faultMs - healthyMs)
while ([...due].some(([task, dueMs]) => !starts.has(task) && Date.now() <= dueMs + promisedMs))
  await delay(100)

const verdict = judge({ faultMs, due, starts, calls, overrunCount: application.overrunCount })
// This also shows that the fault has taken effect.
const isNamed =
  row.isUnseen === true || new RegExp(`nodes? (\\d(,| and) )*${sick}\\b`).test(problems.join())
const violations = [...verdict.violations, ...(isNamed ? [] : ['no problem names the node'])]
violations.push(...(row.listViolations?.(site) ?? []))
save('observations.json', { faultMs, due: [...due], starts: [...starts], calls })
save('late-tasks.json', await application.readLateTasks())
save('result.json', { ...verdict, violations, sick, problems } satisfies RowResult)
process.exit(0)

function formatEndpoint(id: number): string {
  return `${site.network.addressOf(id)}:7400`
}

/** Waits until the leaderships are even, and returns the node whose failure matters most. */
async function findCentralNode(): Promise<number> {
  const client = new SchedulerClient({ endpoints: site.cluster.endpoints, tls: site.tls })
  const ask = async (): Promise<number | string> => {
    const { nodes, shards, health } = await client.call('GetClusterStatus', {})
    const share = Math.floor(shards.length / nodes.length)
    if (health !== 'CLUSTER_HEALTH_OK') return health
    if (nodes.some(({ leaderCount }) => leaderCount < share)) return 'the leaderships are uneven'
    return shards[centralShard - 1]?.leaderNodeId ?? 'a shard is missing'
  }
  const node = await eventually('a settled cluster', ask, { timeoutMs: 90_000, everyMs: 500 })
  client.close()
  return node
}

/** Asks a node that no row touches, and leaves out that the site has no keys. */
async function listProblems(): Promise<string[]> {
  const client = new SchedulerClient({
    endpoints: peers.slice(-1).map(formatEndpoint),
    tls: site.tls,
  })
  const answer = await client.call('ListProblems', { namespace: '-' })
  return answer.problems
    .map(({ title }) => title)
    .filter((title) => !/(security|access)\.md/.test(title))
}

function save(file: string, content: object): void {
  writeFileSync(join(options.directory, file), JSON.stringify(content))
}
