// Sets a server up with backup locations that would not survive it, or that the hardened service
// cannot write to. The operator must be told at once.

import assert from 'node:assert/strict'
import * as pages from '../pages.ts'
import { Api } from '../rest.ts'
import { backupLocation, follow } from '../server.ts'
import type { Scene } from '../stage.ts'
import { installPackage, sameFileSystem } from './installation.ts'

/** These are folders that root sees, each with the option of the unit that hides it. */
const hiddenFolders = Object.entries({
  '/home/nas/schedd': 'ProtectHome',
  '/var/tmp/backups': 'PrivateTmp',
})

export const unsafeLocations: Scene = {
  name: 'unsafe-locations',
  claim: "init warns of backups on the server's own disk, and of folders that the service lacks",
  needs: [installPackage],
  async play(stage) {
    const guest = await stage.createGuest('one', installPackage)
    const api = new Api(guest)
    guest.backupDisk = undefined
    await guest.boot()
    for (const [folder, option] of hiddenFolders) {
      const init = pages.oneServer.init.replace(backupLocation, folder)
      const output = await guest.run(`mkdir -p ${folder}; ${init} --no-start`)
      assert.match(output, new RegExp(`warning.*${folder}.*${option}=`))
      await follow(guest, pages.restoring.moveFilesAway)
      await guest.run('rm -r /etc/schedd.old /var/lib/schedd.old')
    }

    // This operator has not mounted the share, and has left out the page's check for that.
    await guest.run(`mkdir -p ${backupLocation}`)
    assert.match(await guest.run(pages.oneServer.init), sameFileSystem)
    await guest.eventually(60, async () => {
      assert.match(await guest.run(pages.oneServer.health), sameFileSystem)
    })
    await api.expectNoProblems(60)

    // The warnings were true, and the running node gives the same reasons.
    for (const [folder, option] of hiddenFolders) {
      await guest.run(`sed -i 's|location: .*|location: ${folder}|' /etc/schedd/schedd.yaml
        systemctl reload schedd`)
      await api.expectProblem(new RegExp(`${folder}.*${option}=`))
    }
  },
}
