// Mounts, unmounts and replaces the backup disk of a running node. The node has a mount namespace
// like the one that systemd gives it, with the bind mount that ReadWritePaths= makes. A failure
// means that the operator relies on backups that would not survive the server (BACKUP-30).

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { freePortRange } from '#test-cluster/rig/port-range'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import {
  awaitOperation,
  mountPrivately,
  onlyOnce,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

/** Creates the namespace that stands for the machine, with the disks `old` and `new`. */
async function startMachine(t: TestContext) {
  const folder = temporaryDirectory(t)
  await mountPrivately(folder)
  const setUp = `mount --make-rshared / && mkdir share && for disk in old new; do
      mkdir $disk && mount -t tmpfs $disk $disk && mount --make-private $disk && mkdir $disk/schedd
    done && echo && exec cat`
  const holder = spawn('unshare', ['--map-root-user', '--mount', 'sh', '-c', setUp], {
    cwd: folder,
  })
  t.after(() => holder.kill())
  await once(holder.stdout, 'data')
  const enter = ['--target', String(holder.pid), '--user', '--mount', '--preserve-credentials']
  const location = join(folder, 'share/schedd')
  const sandbox = '[ ! -d "$0" ] || mount --bind "$0" "$0"; exec "$@"'
  return {
    location,
    run: (line: string): string =>
      execFileSync('nsenter', [...enter, 'sh', '-c', `cd ${folder} && ${line}`], {
        encoding: 'utf8',
      }),
    launcher: [
      'nsenter',
      ...enter,
      'unshare',
      '--mount',
      '--propagation',
      'slave',
      'sh',
      '-c',
      sandbox,
      location,
    ],
  }
}

test('a backup disk that is late, mounted again, replaced and absent', async (t) => {
  const machine = await orSkip(t, startMachine(t))
  if (machine === undefined) return
  const { location, launcher, run } = machine
  const options = { nodes: 1, shards: 1, of: () => ({ launcher }) }
  const { cluster, client } = await startWith(t, options, { location, ...onlyOnce })
  const restart = async (): Promise<void> => {
    await cluster.process(1).kill()
    await cluster.restart(1)
  }
  const awaitFindings = (wanted: RegExp) =>
    eventually(
      `findings like ${wanted}`,
      async () => {
        const { findings } = await client.call('GetClusterStatus', {})
        const lines = findings.flatMap((one) =>
          one.check === 'backups' ? `${one.subject}: ${one.message}` : [],
        )
        return wanted.test(lines.join('\n')) || lines.join('\n')
      },
      patiently,
    )
  const backUp = async (): Promise<string> => {
    const { operation } = await client.call('CreateBackup', { location })
    return await awaitOperation(client, operation?.operationId)
  }
  const countBackups = (disk: string) => Number(run(`find ${disk} -name manifest.json | wc -l`))

  await t.test('backups begin once the disk is there', async () => {
    await awaitFindings(/^(?=[^]*^failing: )(?=[^]*^location-1: .* mount it first)/m)
    run('mount --bind old share')
    await awaitFindings(/^$/)
    assert.equal(countBackups('old'), 1)
  })

  await t.test('a disk that is late after a restart has lost no backup', async () => {
    await cluster.process(1).kill()
    run('umount share')
    await cluster.restart(1)
    await awaitFindings(/^unchecked: .* mount it first$/)
    run('mount --bind old share')
    await awaitFindings(/^$/)
    assert.equal(countBackups('old'), 1)
  })

  await t.test('the same disk may be mounted again', async () => {
    await restart()
    assert.equal(await backUp(), '')
    run('umount share && mount --bind old share')
    assert.equal(await backUp(), '')
    assert.equal(countBackups('old'), 3)
  })

  await t.test('nothing more goes to a disk that was replaced', async () => {
    await restart()
    assert.equal(await backUp(), '')
    run('cp -a old/schedd new/ && umount share && mount --bind new share')
    assert.match(await backUp(), /unmounted or replaced.*restart the service/)
    await awaitFindings(/unmounted or replaced/)
    await restart()
    assert.equal(await backUp(), '')
    assert.deepEqual([countBackups('old'), countBackups('new')], [4, 5])
  })

  await t.test(
    "backups on the data's own file system get a note, which is no problem",
    async () => {
      await cluster.process(1).kill()
      run('umount share && cp -a new/schedd share/')
      await cluster.restart(1)
      await awaitFindings(
        /^same-disk: the backups are on the same file system as the data of node 1/,
      )
      const { findings, warnings, backupWarnings } = await client.call('GetClusterStatus', {})
      assert.match(findings.find(({ subject }) => subject === 'same-disk')?.severity ?? '', /INFO$/)
      assert.doesNotMatch([...warnings, ...backupWarnings].join(), /same file system/)
    },
  )

  await t.test('a share that does not answer does not keep the node from stopping', async () => {
    // A read from a named pipe blocks like one from a dead NFS server.
    const folder = join(location, '20200101T000000Z-00000000')
    run(`mkdir ${folder} && mkfifo ${folder}/manifest.json`)
    client.call('ListBackups', {}).catch(() => {})
    await using _ = await open(join(folder, 'manifest.json'), 'w')
    const node = cluster.process(1)
    const stopped = node.stop()
    await eventually('the node ends', async () => !node.running || 'it runs', patiently)
    assert.equal(await stopped, 0)
  })
})

test("init warns of backups on the data's own file system", async (t) => {
  const root = temporaryDirectory(t)
  mkdirSync(join(root, 'backups'))
  const [port] = await freePortRange(3)
  const places = `--backup ${root}/backups --directory ${root}/etc --data-directory ${root}/data`
  const line = `init --address 127.0.0.1 --port ${port} --no-start ${places}`
  const { code, text } = await schedctl(t, ...line.split(' '))
  assert.equal(code, 0)
  assert.match(text, /warning: \S+backups is on the same file system as \S+data, so/)
})
