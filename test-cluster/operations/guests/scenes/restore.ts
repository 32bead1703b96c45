// Verifies a server's backups, loses the server, and restores it on a fresh machine that gets only
// its backup disk and its recovery file.

import assert from 'node:assert/strict'
import * as pages from '../pages.ts'
import { Api, withKey } from '../rest.ts'
import { bootServer, expectArchiveToGrow, expectBackupOnDisk, follow } from '../server.ts'
import type { Scene } from '../stage.ts'
import { createTasks, expectNoArrival, expectRanOnce, expectState, runNow } from '../tasks.ts'
import { init, installPackage } from './installation.ts'

export const restore: Scene = {
  name: 'restore',
  claim: 'A lost server is restored on a fresh machine, with the tasks from after its last backup',
  needs: [installPackage, init],
  async play(stage) {
    const old = await bootServer(stage, init)
    const recoveryFile = await old.guest.run('cat /etc/schedd/recovery.yaml')
    const shopKey = await old.guest.run('. ./shop.env; echo $SCHEDD_API_KEY')
    await follow(old.guest, pages.backup.verify)
    const finished = await createTasks(old, 'finished', '1s')
    await expectRanOnce(old, finished)
    const waiting = await createTasks(old, 'waiting', '24h')
    const dueMeanwhile = await createTasks(old, 'due', '30s')
    // The page allows a restore to lose "the last ten seconds or so".
    await old.guest.run('sleep 12')
    await expectNoArrival(old.guest, dueMeanwhile)
    const stoppedAt = await old.guest.run("date --utc --date '+5 seconds' +%FT%TZ")
    await old.guest.cutPower()

    const guest = await stage.createGuest('two', installPackage)
    const api = new Api(guest)
    guest.backupDisk = old.guest.backupDisk
    await guest.boot()
    await guest.writeFile('recovery.yaml', recoveryFile)
    await guest.run(`schedd restore recovery.yaml --dry-run --stopped-at ${stoppedAt}`)
    await follow(guest, pages.oneServer.restore)
    await expectState(api, finished, 'COMPLETED')
    await expectState(api, waiting, 'PENDING')
    await expectNoArrival(guest, dueMeanwhile)

    await guest.run(pages.oneServer.resume)
    await runNow(api, waiting)
    await expectRanOnce(api, [...dueMeanwhile, ...waiting])
    await expectNoArrival(guest, finished)
    assert.match(shopKey, /\w/)
    await new Api(guest, withKey(guest, shopKey)).get('/v1/namespaces/shop/tasks')
    await expectArchiveToGrow(guest, 30)
    await expectBackupOnDisk(guest)
  },
}
