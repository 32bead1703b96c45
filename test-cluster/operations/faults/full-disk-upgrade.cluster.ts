// Opens a data directory of an earlier release on a disk that is really full. A failure means that
// an upgrade keeps a node down, although its reserve would let it start (SPACE-2).

import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { mountPrivately } from '../backup/operator.ts'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'

test('the first start after an upgrade frees the reserve if the lock has no room', async (t) => {
  const path = temporaryDirectory(t)
  if ((await orSkip(t, mountPrivately(path))) === undefined) return
  // A full ext4 refuses a new folder. A tmpfs does so only when it is out of inodes.
  const mount = 'mount -t tmpfs -o nr_inodes=40 small "$0" && exec "$@"'
  const source = `
    import * as fs from 'node:fs'
    import { openDataDirectory } from '${import.meta.resolve('#storage')}'
    const request = { path: process.argv[1], clusterId: 'blue', nodeId: 1, nowMs: 0 }
    await (await openDataDirectory(request)).release()
    process.chdir(request.path)
    fs.rmSync('lock', { recursive: true })
    try { for (let at = 0; ; at += 1) fs.mkdirSync('reserve/' + at, { recursive: true }) } catch {}
    const releaseReserve = async () => fs.rmSync('reserve', { recursive: true, force: true })
    await openDataDirectory({ ...request, releaseReserve })`
  const node = [process.execPath, '--input-type=module', '-e', source, path]
  execFileSync('unshare', ['--map-root-user', '--mount', 'sh', '-c', mount, path, ...node])
})
