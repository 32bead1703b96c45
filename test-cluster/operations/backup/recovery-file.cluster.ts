// Tests bringing a cluster back with its recovery file alone, as docs/operate/restore.md describes.
// A failure means that the file lacks something on the worst day, that a restore picks outdated
// backups, or that work is repeated without a warning.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { loadConfig } from '#engine'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { findJoinTokens, type Machine, machineFor, untilPlaced } from '#test-cluster/rig/machine'
import { buildS3Config, minioBucket, startMinio } from '#test-cluster/rig/servers/minio'
import { serverFor } from '#test-cluster/rig/servers/server-for'

const here = '--address 127.0.0.1'
const farTask = '--url https://example.com/ --in 100d'
const configOf = ({ etc }: Machine) => loadConfig(join(etc, 'schedd.yaml'), {})

/** Copies a machine's recovery file to a place that outlives the machine. */
function saveRecoveryFile(t: TestContext, { etc }: Machine): string {
  const saved = join(temporaryDirectory(t), 'recovery.yaml')
  fs.copyFileSync(join(etc, 'recovery.yaml'), saved)
  return saved
}

/** Waits until a dry run with the file finds everything that was acknowledged before a time. */
async function untilRestorable(machine: Machine, file: string, ms: number): Promise<void> {
  const ask = async (): Promise<true | string> => {
    const report = await machine.run(`restore ${file} --dry-run`).catch(String)
    return Date.parse(/acknowledged before (\S+)/.exec(report)?.[1] ?? '') > ms || report
  }
  await eventually('the archive has caught up', ask, { timeoutMs: 120_000, everyMs: 5_000 })
}

/** Starts the first machine's node, and joins one more machine for each token. */
async function grow(t: TestContext, first: Machine, tokens: readonly string[]): Promise<Machine[]> {
  await first.start().event('ready')
  const machines = [first]
  for (const [at, token] of tokens.entries()) {
    const machine = await machineFor(t, `m${at}`)
    await machine.setUp(`join ${token}`)
    await machine.start().event('ready')
    machines.push(machine)
  }
  return machines
}

test('a lost cluster comes back on three machines from an encrypted bucket', async (t) => {
  const minio = await serverFor(t, startMinio)
  if (minio === undefined) return
  const { endpoint, accessKeyId, secretAccessKeyFile = '' } = buildS3Config(minio)
  const key = `--s3-access-key-id ${accessKeyId} --s3-secret-file ${secretAccessKeyFile}`
  const s3 = `--s3-endpoint ${endpoint} ${key}`
  const init = `init ${here} --shards 1 --allow-network 10.1.0.0/16 ${s3} --backup`
  const a = await machineFor(t, 'a')
  await assert.rejects(a.setUp(`${init} s3://missing/prod`), /can not be read[^]*NoSuchBucket/)
  const tokens = findJoinTokens(await a.setUp(`${init} s3://${minioBucket}/prod`))
  const old = await grow(t, a, tokens.slice(0, 1))
  const b = old[1] as Machine
  assert.equal(fs.statSync(join(a.etc, 'recovery.yaml')).mode & 0o777, 0o600)
  await a.run(`task create --id kept ${farTask}`)
  await a.run('secret create signing')
  const filledMs = Date.now()

  const file = saveRecoveryFile(t, a)
  await t.test(
    'a machine that joined writes the file again, but not without the backup key',
    async () => {
      fs.appendFileSync(join(b.etc, 'schedd.yaml'), 'tasks: { payloadBytesMax: 1234 }\n')
      const rewrite = `recovery-file --directory ${b.etc}`
      await assert.rejects(b.run(rewrite), /their private key is not on this machine/)
      await b.run(`${rewrite} --identity ${file}`)
      fs.copyFileSync(join(b.etc, 'recovery.yaml'), file)
    },
  )

  await untilRestorable(a, file, filledMs)
  await Promise.all(old.map((machine) => machine.kill()))
  fs.rmSync(secretAccessKeyFile)
  for (const { etc, data } of old.filter((machine) => machine !== b)) {
    for (const folder of [etc, data]) fs.rmSync(folder, { recursive: true })
  }

  // The first machine is used again, so its schedctl still has the old cluster's context.
  const printed = await a.setUp(`restore ${file} ${here}`)
  assert.match(printed, /lost-tasks\.jsonl is empty, but tasks may be lost/)
  const restored = await grow(t, a, findJoinTokens(printed))
  await untilPlaced(a, /^1,1,1$/)
  for (const { cluster, tasks, webhook, backup } of restored.map(configOf)) {
    assert.equal(cluster.name, 'prod2')
    assert.equal(tasks.payloadBytesMax, 1234)
    assert.deepEqual(webhook.allowNetworks, ['10.1.0.0/16'])
    assert.deepEqual(backup.encryptTo, configOf(b).backup.encryptTo)
  }
  assert.match(await a.run('context list'), /\* +prod2/)
  assert.match(await a.run('task explain kept'), /CLUSTER_PAUSED .* restored from backup/)
  await a.run('cluster resume')

  await t.test('a machine of the old cluster is neither joined nor overwritten', async () => {
    await assert.rejects(b.setUp(`join ${await a.token()}`), /belongs to the cluster prod,/)
    await assert.rejects(b.setUp(`restore ${file}`), /is node 2 of the cluster prod already/)
  })

  await t.test('the old file does not silently restore the old cluster again', async () => {
    await untilRestorable(a, saveRecoveryFile(t, a), 0)
    await Promise.all(restored.map((machine) => machine.kill()))
    const rehearse = `restore ${file} --dry-run`
    await assert.rejects(
      a.run(rehearse),
      /newest backup is of the cluster prod2.*new recovery file/s,
    )
    assert.match(await a.run(`${rehearse} --from-cluster prod2`), /of cluster prod2, and/)
    assert.match(await a.run(`${rehearse} --from-cluster prod`), /of cluster prod, and/)
    const byHand = `backup restore --dry-run -c ${join(b.etc, 'schedd.yaml')}`
    await assert.rejects(a.run(byHand), /clusters prod2 .* and prod .* --from-cluster/)
  })
})

test('a restore to a time lists the later tasks, and which had run', async (t) => {
  const [a, b] = [await machineFor(t, 'a'), await machineFor(t, 'b')]
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const location = temporaryDirectory(t)
  const init = `init ${here} --shards 2 --allow-network 127.0.0.1/32 --backup ${location}`
  await a.setUp(init)
  await a.start().event('backupCompleted')
  await a.run(`task create --id before ${farTask}`)
  const to = new Date().toISOString()
  await a.run(`task create --id paid --at-most-once --url ${receiver.url}`)
  await a.run('task wait paid')
  await a.run(`task create --id waiting ${farTask}`)
  const file = saveRecoveryFile(t, a)
  await untilRestorable(a, file, Date.now())
  await a.kill()

  await assert.rejects(b.setUp(init), /has backups of a cluster named prod/)
  const restore = `restore ${file} ${here} --stopped-at ${new Date().toISOString()} --to`
  await assert.rejects(b.setUp(`${restore} 2001-01-01T00:00:00Z`), /no complete backup from before/)
  // This folder is in the way of the configuration, so the command ends with the data restored.
  const obstacle = join(b.etc, '.schedd.yaml.new')
  fs.mkdirSync(obstacle)
  await assert.rejects(b.setUp(`${restore} ${to}`), {
    message: /schedd\.yaml can not be written/,
    stdout: /default\/paid \(started, at most once\)/,
  })
  fs.rmdirSync(obstacle)
  await assert.rejects(b.setUp(`${restore} ${new Date().toISOString()}`), /data is not empty/)
  assert.match(await b.setUp(`${restore} ${to}`), /interrupted run of this command has restored/)
  await assert.rejects(b.setUp(`${restore} ${to}`), /is node 1 of the cluster prod2 already/)
  const lines = fs.readFileSync(join(b.etc, 'lost-tasks.jsonl'), 'utf8').trim().split('\n')
  assert.deepEqual(
    lines.map((line) => JSON.parse(line)).map(({ taskId, fate }) => [taskId, fate]),
    [
      ['paid', 'started'],
      ['waiting', 'not started'],
    ],
  )
  await b.start().event('ready')
  assert.equal((await b.run('task list -o name')).trim(), 'task/before')
})

test('an outdated file is a problem, and fails the drill', async (t) => {
  const a = await machineFor(t, 'a')
  const [first, second] = [temporaryDirectory(t), temporaryDirectory(t)]
  await a.setUp(`init ${here} --shards 1 --backup ${first}`)
  const node = a.start()
  await node.event('backupCompleted')
  const old = saveRecoveryFile(t, a)
  const replaceIn = (path: string, from: string, to: string): void =>
    fs.writeFileSync(path, fs.readFileSync(path, 'utf8').replace(from, to))
  const until = (line: string, pattern: RegExp): Promise<unknown> => {
    const ask = async (): Promise<true | string> => {
      const text = await a.run(line).catch((error) => `${error}${error.stdout}`)
      return pattern.test(text) || text
    }
    return eventually(`${line} says ${pattern}`, ask, { timeoutMs: 90_000, everyMs: 1_000 })
  }
  for (const path of [join(a.etc, 'schedd.yaml'), node.configPath]) replaceIn(path, first, second)
  node.signal('SIGHUP')
  await until('problems', /recovery file is outdated[^]*backup\.location/)
  await until(`restore ${old} --dry-run`, /Command failed[^]*has moved its backups/)

  await a.run(`recovery-file --directory ${a.etc}`)
  await until('problems', /^Everything in namespace default is fine/)
  const current = saveRecoveryFile(t, a)
  await a.run(`restore ${current} --dry-run`)
  // To a machine whose clock is half an hour ahead, the archive seems to have stopped.
  const offsetFile = join(a.root, 'offset')
  fs.writeFileSync(offsetFile, String(30 * 60_000))
  const env = { ...compileCache, XDG_CONFIG_HOME: a.root, SCHEDD_TEST_CLOCK_FILE: offsetFile }
  const hook = join(import.meta.dirname, '../../rig/clock-file-hook.ts')
  const main = join(import.meta.dirname, '../../../cli/main.ts')
  const drill = [`--import=${hook}`, main, 'restore', current, '--dry-run']
  const runDrill = () => promisify(execFile)(process.execPath, drill, { env })
  assert.match((await runDrill()).stderr, /warning: .* would lose changes/)
  // To one whose clock is a day behind, the backups seem to be from the future.
  fs.writeFileSync(offsetFile, String(-86_400_000))
  await assert.rejects(runDrill(), /end in the future/)
  const rootKey = fs.readFileSync(join(a.etc, 'root.key'), 'utf8').trim()
  replaceIn(current, rootKey, `${rootKey}0`)
  await assert.rejects(a.run(`restore ${current} --dry-run`), /another access.rootKeyFile/)
})
