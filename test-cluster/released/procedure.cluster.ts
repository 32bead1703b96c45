// Tests the documented upgrade procedure. A failure means that an operator who follows
// docs/operate/upgrade.md gets stuck, cannot roll back, or loses or repeats a task. The commands
// are read from that page. Each runs the schedctl that its machine has at that moment; `apt
// install` is played by a restart of the node as that version.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { version } from '#engine/kernel/version'
import { eventually, within } from '../rig/cluster-fixture.ts'
import { checkDeliveries, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { startReceiver } from '../receiver/receiver.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'
import { orSkip } from '../servers/missing-tool.ts'
import {
  assertReplicasAgree,
  eventMsMax,
  type MixedCluster,
  startReleased,
} from './mixed-cluster.ts'
import { rootKey } from './node-at.ts'
import { firstRelease, lastRelease, type Release, releases } from './released-program.ts'
import { ask, Refused } from './rest.ts'

const page = readFileSync(join(import.meta.dirname, '../../docs/operate/upgrade.md'), 'utf8')
const machines = [1, 2, 3]
/** Less than the page's `--wait`, so that a failure names its command before the test times out. */
const commandMsMax = 120_000

/** The lines of a section's code block. */
function commandsOf(heading: string, block = 0): string[] {
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const text = [...section.matchAll(/^```sh.*\n([^`]+)```/gm)][block]?.[1]
  assert.ok(text !== undefined, `the page has no block ${block} under "${heading}"`)
  return text.trim().split('\n')
}

for (const release of releases) {
  const name = `from ${release.version} up, back, up and finalized under load, as the page says`
  test(name, { timeout: 280_000 }, (t) => followThePage(t, release))
}

async function followThePage(t: TestContext, release: Release): Promise<void> {
  const mixed = await orSkip(t, startReleased(t, release))
  if (mixed === undefined) return
  const { client } = mixed
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const other = await startReceiver()
  t.after(() => other.close())
  const load = new Load({
    client,
    prefix: 'u',
    count: 1_000_000,
    perSecond: 30,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId, retry: { maxAttempts: 1 } }),
    dueInMs: (position) => 100 + ((position * 7_919) % 2_000),
  })
  const running = load.run()
  t.after(() => load.stop())

  await follow(mixed, 1, commandsOf('Prepare'))
  assert.match(await follow(mixed, 1, commandsOf('Upgrade')), /an upgrade is under way/)
  await assertFinalizeIsRefusedWhileMixed(mixed)
  await follow(mixed, 2, commandsOf('Upgrade'))
  assert.match(await follow(mixed, 3, commandsOf('Upgrade')), /finalize" ends the upgrade/)
  // The release's features stay usable, and newer ones wait for the finalization.
  for (const answer of await useFeatures(mixed, 'early', other.url)) {
    assert.match(answer, release === firstRelease ? /UPGRADE_NOT_FINALIZED/ : /^accepted$/)
  }
  // The released version has to read the records of this backup.
  await follow(mixed, 1, commandsOf('Prepare').slice(-1))

  for (const id of machines) {
    await follow(mixed, id, commandsOf('Roll back'))
    // A node that rolled back replays what the newer ones wrote.
    if (id === 1) await assertReplicasAgree(client)
  }
  await follow(mixed, 3, commandsOf('Roll back', 1))

  for (const id of machines) await follow(mixed, id, commandsOf('Upgrade'))
  await assertFinalizeIsRefusedWhileDown(mixed)
  assert.match(
    await follow(mixed, 1, commandsOf('Finalize')),
    new RegExp(`schedd ${version}$`, 'm'),
  )
  assert.deepEqual(await useFeatures(mixed, 'late', other.url), ['accepted', 'accepted'])
  const health = await follow(mixed, 1, commandsOf('Roll back', 1))
  assert.match(health, /^ok {2}versions {2}all/m)
  assert.doesNotMatch(health, /finalize/)

  load.stop()
  await within(eventMsMax, 'all is registered', running)
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))
  await assertReplicasAgree(client)
  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.deepEqual([...report.missing, ...report.faults, ...report.repeated.keys()], [])
  t.diagnostic(`${load.acknowledged.size} tasks, each delivered once`)
  if (release === lastRelease) await assertLateRollbackIsReported(mixed)
}

/** Runs commands of the page on a machine, and returns what the last schedctl printed. */
async function follow(mixed: MixedCluster, id: number, lines: readonly string[]): Promise<string> {
  let printed = ''
  for (const line of lines) {
    if (line.startsWith('apt ')) await aptInstall(mixed, id, line)
    else {
      const { code, output } = await schedctl(mixed, id, line)
      assert.equal(code, 0, `machine ${id}: ${line}\n${output}`)
      printed = output
    }
  }
  return printed
}

/**
 * Simulates `apt install`. Where the page names the last release, this installs the cluster's
 * original version.
 */
async function aptInstall({ install }: MixedCluster, id: number, line: string): Promise<void> {
  const named = /\/schedd_([^_]+)_/.exec(line)?.[1]
  assert.ok(
    named === version || named === lastRelease.version,
    `${line}: neither the last release nor this version`,
  )
  await install(id, named === version ? 'new' : 'released')
}

/** Runs the schedctl of machine `id` against the node on machine `at`. */
function schedctl(mixed: MixedCluster, id: number, line: string, at = id) {
  const { cluster, folders, versionOf } = mixed
  const [program, ...words] = line.split(' ')
  assert.equal(program, 'schedctl')
  const args = words.map((word) => {
    if (!word.startsWith('/')) return word
    mkdirSync(join(cluster.directory, word), { recursive: true })
    return join(cluster.directory, word)
  })
  const env = {
    SCHEDCTL_ENDPOINTS: cluster.endpoints[at - 1],
    SCHEDCTL_API_KEY: rootKey,
    SCHEDCTL_CONFIG: join(cluster.directory, 'schedctl.yaml'),
    SCHEDCTL_TIMEOUT: '30s',
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
  }
  const main = join(folders[versionOf(id)], 'cli/main.ts')
  return new Promise<{ code: unknown; output: string }>((resolve) => {
    execFile(
      process.execPath,
      [main, ...args],
      { env, timeout: commandMsMax },
      (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : error.code, output: stdout + stderr }),
    )
  })
}

/**
 * Checks that both versions refuse to finalize, with or without `--to`, while only node 1 is
 * upgraded.
 */
async function assertFinalizeIsRefusedWhileMixed(mixed: MixedCluster): Promise<void> {
  const [line = ''] = commandsOf('Finalize')
  const tries = [schedctl(mixed, 1, line), schedctl(mixed, 1, 'schedctl cluster finalize', 2)]
  for (const { code, output } of await Promise.all(tries)) {
    assert.notEqual(code, 0, output)
    assert.match(output, /NODE_TOO_OLD/)
  }
}

async function assertFinalizeIsRefusedWhileDown(mixed: MixedCluster): Promise<void> {
  const { cluster } = mixed
  assert.equal(await cluster.process(3).stop(), 0)
  await eventually('node 1 misses node 3', async () => {
    const { node } = await ask(cluster.nodes[0]?.admin ?? '', 'GET /v1/cluster/nodes/3')
    return (node as { readonly alive?: boolean }).alive !== true || 'it is taken for alive'
  })
  const { output } = await schedctl(mixed, 1, commandsOf('Finalize')[0] ?? '')
  assert.match(output, /node 3 is unreachable/)
  cluster.process(3).start()
  await follow(mixed, 1, commandsOf('Roll back', 1))
}

/**
 * Rolls a node back after finalization. It must not take part, because it can neither read its
 * catalog nor apply the others' entries.
 */
async function assertLateRollbackIsReported(mixed: MixedCluster): Promise<void> {
  await mixed.install(3, 'released')
  await eventually('its exit', async () => !mixed.cluster.process(3).running || 'it still runs')
  await eventually('the health check names node 3', async () => {
    const { code, output } = await schedctl(mixed, 1, 'schedctl cluster health')
    return (code === 1 && /node 3\b/.test(output)) || output
  })
  await mixed.install(3, 'new')
  await assertReplicasAgree(mixed.client)
}

/** Uses what depends on the feature level. Returns the answers to the calls that may be refused. */
async function useFeatures({ cluster }: MixedCluster, id: string, url: string) {
  const post = (path: string, body: object) => write(cluster.nodes[0]?.admin ?? '', path, body)
  const target = { worker: { handler: 'none' } }
  const dedupe = { key: id, onConflict: 'debounce', window: '1h', maxWait: '1h' }
  for (const delay of ['50m', '5h']) await post('tasks', { task: { target, delay, dedupe } })
  const spec = { intervals: [{ every: '24h' }], timeZone: 'Europe/Berlin' }
  await post('schedules', { schedule: { scheduleId: id, spec, taskTemplate: { target } } })
  const calls = [
    post('calendars', { calendar: { calendarId: id, icsUrl: `${url}holidays.ics` } }),
    post('notificationChannels', { channel: { channelId: id, webhook: { url } } }),
  ]
  return await Promise.all(calls.map((call) => call.then(() => 'accepted', String)))
}

/** Repeats the request while leaders change, as they do on a busy machine. */
function write(address: string, path: string, fields: object): Promise<object> {
  const body = { ...fields, requestId: randomUUID() }
  return eventually(`an answer to ${path}`, () =>
    ask(address, `POST /v1/namespaces/default/${path}`, body).catch((error: unknown) => {
      if (error instanceof Refused && [429, 503, 504].includes(error.status)) return error.message
      throw error
    }),
  )
}
