// Takes a server's backup disk away, brings it late, and replaces it. Each check looks at the disk
// that the operator has mounted, because the service has a mount namespace of its own, in which it
// could write to a disk that is long gone.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { defined } from '#base/assert'
import { Api } from '../rest.ts'
import { expectArchiveToGrow, expectBackupOnDisk, expectNoRestarts } from '../server.ts'
import { createBackupDisk, type Scene, type Stage } from '../stage.ts'
import { createTasks, expectRanOnce } from '../tasks.ts'
import { init } from './installation.ts'
import { upgrade } from './upgrade.ts'

export const backupDisk: Scene = {
  name: 'backup-disk',
  claim: 'The node warns of an absent or replaced backup disk, and backs up to the right one',
  needs: [init],
  play: (stage) => playWithDisks(stage, init),
}

/** An upgrade leaves the unit's drop-in as the last release's `init` wrote it. */
export const upgradedBackupDisk: Scene = {
  name: 'upgraded-disk',
  claim: 'So does a server that the last release has set up',
  needs: [upgrade],
  play: (stage) => playWithDisks(stage, upgrade),
}

async function playWithDisks(stage: Stage, from: Scene): Promise<void> {
  const guest = await stage.createGuest('one', from)
  const disk = defined(guest.backupDisk, 'a new guest has a backup disk')
  const api = new Api(guest)
  guest.backupDisk = undefined
  await guest.boot()
  await serveWithoutDisk(api)

  await guest.plugDisk(disk, 'late')
  await guest.run('systemctl start mnt-backups.mount')
  await expectBackupsToResume(api)

  // A service that starts with the disk mounted binds the folder, and so holds on to that disk.
  await guest.run('systemctl restart schedd')
  await api.waitUntilServing()
  await expectArchiveToGrow(guest, 30)
  await replaceDisk(api)
  await api.expectProblem(/replaced.*restart the service/)
  const refused = await guest.tryRun('schedctl backup create --wait')
  assert.notEqual(refused.code, 0, 'a backup to the unmounted disk was reported as good')
  await guest.run('systemctl restart schedd')
  await expectBackupsToResume(api)
  await expectNoRestarts(guest)
}

async function serveWithoutDisk(api: Api): Promise<void> {
  const { guest } = api
  await api.waitUntilServing()
  const waitsForDisk = await guest.run('systemctl list-jobs --no-legend mnt-backups.mount')
  assert.notEqual(waitsForDisk, '', 'the node served only after systemd had given up on the disk')
  await expectRanOnce(api, await createTasks(api, 'no-disk', '1s'))
  await api.expectProblem(/\/mnt\/backups\/schedd is not a directory.*mount it/)
  assert.equal(await guest.run('ls -A /mnt/backups'), '', "the node wrote to the server's own disk")
}

async function replaceDisk({ guest }: Api): Promise<void> {
  const file = join(guest.folder, 'new.img')
  await createBackupDisk(file, 'new')
  const device = await guest.plugDisk(file, 'new')
  // cp fails if the node renames one of its temporary files meanwhile.
  await guest.run(`mkdir /mnt/new; mount ${device} /mnt/new
    cp -a /mnt/backups/schedd /mnt/new/ || cp -a /mnt/backups/schedd /mnt/new/
    umount /mnt/new /mnt/backups
    mount ${device} /mnt/backups`)
}

async function expectBackupsToResume(api: Api): Promise<void> {
  await expectArchiveToGrow(api.guest, 120)
  await expectBackupOnDisk(api.guest)
  await api.expectNoProblems(120)
}
