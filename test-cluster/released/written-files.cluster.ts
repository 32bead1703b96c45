// Upgrades a machine that the last release has set up, lets this version write every kind of file,
// and rolls back. A failure means that the release cannot use one of those files, or that an
// upgraded machine lacks something that a new one gets.

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join, matchesGlob, relative } from 'node:path'
import { test } from 'node:test'
import { loadConfig } from '#engine'
import { connectTo, type Machine, machineFor } from '../rig/machine.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { lastRelease, unpackReleased } from './released-program.ts'

/** Lists all files of a machine by what reads them below. A new kind of file needs a check too. */
const filesByReader = {
  start: [
    'etc/{schedd.yaml,*.key,*.pem}',
    'data/{node.json,facts.json,reserve,{lock,wal,state}/*}',
  ],
  history: ['data/history'],
  schedctl: ['schedctl/*'],
  comparison: ['data/members', 'etc/recovery-stamp.json'],
  restore: ['etc/recovery.yaml', 'backups/*/*.{json,log}', 'backups/*/shard-*'],
  testRig: ['schedd.yaml/*'],
}

function listFiles({ root }: Machine): string[] {
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(root, join(parentPath, name)))
}

async function init(machine: Machine): Promise<void> {
  const location = join(machine.root, 'backups')
  mkdirSync(location, { recursive: true })
  await machine.setUp(`init --address 127.0.0.1 --shards 2 --encrypt-backups --backup ${location}`)
}

/** Returns the names of the files and the settings in force, without paths, ports and keys. */
function describeSetup({ root, etc }: Machine): unknown {
  const settings = JSON.stringify(loadConfig(join(etc, 'schedd.yaml'), {}))
  const general = settings.replaceAll(root, '').replaceAll(/127\.0\.0\.1:\d+|age1\w+/g, '')
  return [readdirSync(etc), JSON.parse(general)]
}

test(`${lastRelease.version} reads all files that were written before a rollback`, async (t) => {
  const released = await orSkip(t, unpackReleased(lastRelease))
  if (released === undefined) return
  const [machine, fresh] = [await machineFor(t, 'a', released), await machineFor(t, 'a')]
  await init(machine)
  await init(fresh)
  assert.deepEqual(describeSetup(machine), describeSetup(fresh))
  let node = machine.start()
  await node.event('backupCompleted')
  assert.equal(await node.stop(), 0)
  const readRewritten = (): string[] =>
    filesByReader.comparison.map((path) =>
      readFileSync(join(machine.root, path), 'utf8').replaceAll(/\b\d{13}\b/g, 'a time'),
    )
  const ofRelease = readRewritten()

  machine.install()
  node = machine.start()
  await node.event('ready')
  const client = connectTo(machine)
  t.after(() => client.close())
  rmSync(join(machine.root, 'schedctl'), { recursive: true })
  await init(machine)
  await machine.run(`recovery-file --directory ${machine.etc}`)
  await machine.run('secret create signing')
  await client.createTask({ taskId: 'kept', worker: { handler: 'mail' } })
  await machine.run('backup create --wait')
  const { backups } = await client.call('ListBackups', {})
  assert.equal(await node.stop(), 0)
  const known = Object.values(filesByReader).flat()
  const unknown = listFiles(machine).filter((path) => !known.some((one) => matchesGlob(path, one)))
  assert.deepEqual(unknown, [])
  assert.deepEqual(readRewritten(), ofRelease)

  machine.install(released)
  // The release's own backup gets the task from the archive, and the later backup has it already.
  assert.ok(backups.length >= 2)
  for (const { backupId } of backups) {
    const drill = `restore ${machine.etc}/recovery.yaml --dry-run --backup-id ${backupId}`
    assert.match(await machine.run(drill), /overdue: +1 task/)
  }
  await machine.start().event('ready')
  assert.equal((await client.call('GetHistory', {})).total?.createdCount, '1')
  assert.equal((await machine.run('task list -o name')).trim(), 'task/kept')
})
