// Installs schedd as one-server.md and install.md say, operates its service, and removes it again.

import assert from 'node:assert/strict'
import type { Guest } from '../guest.ts'
import * as pages from '../pages.ts'
import { Api } from '../rest.ts'
import {
  bootServer,
  expectArchiveToGrow,
  expectNoRestarts,
  follow,
  listBackupsOnDisk,
  readUnit,
} from '../server.ts'
import type { Scene } from '../stage.ts'
import { createTasks, expectRanOnce, installReceiver } from '../tasks.ts'

/** Matches what `init` and `cluster health` say of backups that would be lost with the server. */
export const sameFileSystem = /on the same file system as/

export const installPackage: Scene = {
  name: 'package',
  claim: 'The package installs, and starts nothing',
  needs: [],
  async play(stage) {
    const guest = await stage.bootGuest('one')
    await guest.run(pages.oneServer.install)
    assert.equal(await readUnit(guest, 'ActiveState'), 'inactive')
    await installReceiver(guest)
    await stage.leaveSnapshot(guest)
  },
}

export const init: Scene = {
  name: 'init',
  claim: 'One server is set up, backs up to its second disk, and runs tasks',
  needs: [installPackage],
  async play(stage) {
    const guest = await stage.bootGuest('one', installPackage)
    await setUpServer(guest)
    await stage.leaveSnapshot(guest)
  },
}

export const tarball: Scene = {
  name: 'tarball',
  claim: 'The tarball gives the same server without the package',
  needs: [],
  async play(stage) {
    const guest = await stage.bootGuest('one')
    await follow(guest, pages.install.withoutDebian)
    await installReceiver(guest)
    await setUpServer(guest)
  },
}

async function setUpServer(guest: Guest): Promise<void> {
  const api = new Api(guest)
  assert.doesNotMatch(await follow(guest, pages.oneServer.setUp), sameFileSystem)
  const [backupId] = await guest.eventually(60, async () => {
    const ids = await listBackupsOnDisk(guest)
    assert.equal(ids.length, 1)
    return ids
  })
  await api.expectNoProblems(60)
  const checked = await follow(guest, pages.oneServer.checkAndCreateKey)
  assert.match(checked, new RegExp(`^${backupId}`, 'm'))
  await expectRanOnce(api, await createTasks(api, 'first', '2s'))
  await expectArchiveToGrow(guest, 20)
  await expectNoRestarts(guest)
}

export const service: Scene = {
  name: 'service',
  claim: 'The service reloads, logs with levels, survives a crash, and is purged cleanly',
  needs: [init],
  async play(stage) {
    const api = await bootServer(stage, init)
    await reload(api.guest)
    await crash(api)
    await purge(api.guest)
  },
}

/** A changed `node.memory` needs a restart, so the reload makes the node log a warning. */
async function reload(guest: Guest): Promise<void> {
  const pid = await readUnit(guest, 'MainPID')
  const journal = (levels: string): Promise<string> =>
    guest.run(`journalctl -b -o cat -p ${levels} _PID=${pid}`)
  await guest.run("sed -i 's/512MiB/640MiB/' /etc/schedd/schedd.yaml; systemctl reload schedd")
  await guest.eventually(20, async () => assert.match(await journal('warning'), /node\.memory/))
  assert.doesNotMatch(await journal('warning'), /"level":"info"/)
  assert.match(await journal('info..info'), /^\{.*"level":"info"/m)
  assert.equal(await readUnit(guest, 'MainPID'), pid)

  await guest.run('echo "misspelt: true" >> /etc/schedd/schedd.yaml')
  assert.notEqual((await guest.tryRun('systemctl reload schedd')).code, 0)
  await guest.run("sed -i '/^misspelt/d' /etc/schedd/schedd.yaml")
  assert.equal(await readUnit(guest, 'MainPID'), pid)
}

async function crash(api: Api): Promise<void> {
  const ids = await createTasks(api, 'crash', '5s')
  await api.guest.run('systemctl kill --signal KILL schedd')
  await expectRanOnce(api, ids)
  assert.equal(await readUnit(api.guest, 'NRestarts'), '1')
}

async function purge(guest: Guest): Promise<void> {
  const listActive = "systemctl list-units --state=active --plain --no-legend '*schedd*'"
  assert.match(await guest.run(listActive), /schedd\.service[^]*schedd\.target/)
  await guest.run('apt purge schedd')
  assert.equal(await guest.run(listActive), '')
  assert.equal((await guest.tryRun('pgrep -u schedd')).output, '')
  await guest.run(`test ! -e /etc/schedd/schedd.yaml
    ls /etc/schedd/{root.key,secrets.key,recovery.yaml} /var/lib/schedd/{node.json,state,wal}`)
}
