// What several scenes do with a guest that has schedd as a service.

import assert from 'node:assert/strict'
import type { Guest } from './guest.ts'
import { Api } from './rest.ts'
import type { Scene, Stage } from './stage.ts'

export const backupLocation = '/mnt/backups/schedd'

/** Boots the server that the scene `from` has left, and waits until its node serves. */
export async function bootServer(stage: Stage, from: Scene): Promise<Api> {
  const api = new Api(await stage.bootGuest('one', from))
  await api.waitUntilServing()
  return api
}

/** Runs the lines of a page as one script, and returns the output. */
export const follow = (guest: Guest, lines: readonly string[]): Promise<string> =>
  guest.run(lines.join('\n'))

export const readUnit = (guest: Guest, property: string): Promise<string> =>
  guest.run(`systemctl show --value -p ${property} schedd`)

/** systemd restarts a node that fails, which would hide a failed start or a crash. */
export async function expectNoRestarts(guest: Guest): Promise<void> {
  assert.equal(await readUnit(guest, 'NRestarts'), '0', 'systemd had to restart the node')
}

/** Lists the complete backups that the operator sees, which the service may not. */
export async function listBackupsOnDisk(guest: Guest, folder = backupLocation): Promise<string[]> {
  const found = await guest.run(`find ${folder} -mindepth 2 -maxdepth 2 -name manifest.json`)
  return [...found.matchAll(/([^/]+)\/manifest\.json$/gm)].map(([, id = '']) => id)
}

/** Takes a backup, and checks that it is on the disk that is mounted now. */
export async function expectBackupOnDisk(guest: Guest): Promise<void> {
  const before = await listBackupsOnDisk(guest)
  const output = await guest.run('schedctl backup create --wait')
  const added = (await listBackupsOnDisk(guest)).filter((id) => !before.includes(id))
  assert.ok(
    added.some((id) => output.includes(id)),
    `this backup is not on the disk: ${output}`,
  )
}

/** Waits until a node adds a file to the archive on the disk that is mounted now. */
export async function expectArchiveToGrow(guest: Guest, seconds: number): Promise<void> {
  const since = Number(await guest.run('date +%s')) + 1
  const find = `find ${backupLocation}/archive-* -type f -newermt @${since} -print -quit`
  await guest.eventually(seconds, async () => {
    assert.notEqual(await guest.run(find), '', 'the archive on the mounted disk stands still')
  })
}
