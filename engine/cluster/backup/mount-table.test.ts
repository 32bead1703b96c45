// Tests the reading of the mount table, in the cases that
// test-cluster/operations/backup/mounts.cluster.ts cannot stage. A failure means that backups go to
// an unplugged disk, or fail on a sound one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { LostMounts, parseMountTable, traceMounts } from './mount-table.ts'

const root = '1 0 8:1 / / ro shared:9 master:1 - ext4 /dev/sda1 rw'
const mount = (ids: string, device: string, tags: string, kind = 'ext4 /dev/sdb') =>
  `${ids} ${device} / /mnt/my\\040backups rw ${tags} - ${kind} rw`

/** Shows each table in turn, and returns the verdict on the last one. */
function isLostAfter(...tables: string[][]): boolean | undefined {
  const lost = new LostMounts()
  const look = (lines: string[]) =>
    lost.isOnLostMount(parseMountTable([root, ...lines].join('\n')), '/mnt/my backups/schedd')
  return tables.map(look).at(-1)
}

test('a disk is lost once the machine has another file system in its place (BACKUP-30)', () => {
  const mounted = [mount('2 1', '8:16', 'master:2')]
  assert.equal(isLostAfter(mounted), false)
  assert.equal(isLostAfter(mounted, [mount('2 1', '8:16', 'shared:5')]), true)
  // A mount elsewhere keeps the old disk's master alive, so only the order gives it away.
  const replaced = [mount('2 3', '8:16', 'master:2'), mount('3 1', '8:32', 'master:3')]
  assert.equal(isLostAfter(mounted, replaced), true)
  // A disk that the operator mounts over the old one is what this process sees too.
  assert.equal(isLostAfter(mounted, [...mounted, mount('3 2', '8:32', 'master:3')]), false)
})

test('a volume of a container, an idle automount and a share that is mounted again are not lost', () => {
  const volume = [mount('2 1', '8:16', 'shared:5')]
  assert.equal(isLostAfter(volume, volume), false)
  const nfs = 'nfs4 nas:/backups'
  const automount = mount('2 1', '0:40', 'master:2', 'autofs systemd-1')
  const share = (ids: string, tag: string) => mount(ids, '0:50', tag, nfs)
  assert.equal(
    isLostAfter([automount, share('3 2', 'master:3')], [automount, share('3 2', 'shared:7')]),
    false,
  )
  const again = [share('3 4', 'shared:7'), mount('4 1', '0:51', 'master:4', nfs)]
  assert.equal(isLostAfter([share('3 1', 'master:3')], again), false)
})

test('any mount point is read back, and no table makes the reader throw or loop', async () => {
  const escape = (character: string) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`
  const field = fc.constantFrom('1', '2', '3', '/', '/a', '/a/b', '-', 'master:1', '\\', '')
  const line = fc.array(field, { maxLength: 12 }).map((fields) => fields.join(' '))
  const property = fc.property(fc.string(), fc.array(line), (name, lines) => {
    const text = `2 1 8:1 / /${name.replace(/[ \t\n\\]/g, escape)} rw - ext4 /dev/sdb rw`
    assert.equal(parseMountTable(text)[0]?.mountPoint, `/${name}`)
    const table = parseMountTable(lines.join('\n'))
    assert.ok(traceMounts(table, '/a/b').length <= table.length)
  })
  await fc.assert(property)
})
