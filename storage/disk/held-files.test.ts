// Checks which of LevelDB's files are held open. A failure means that a merge stalls the node, or
// that deleted files keep their space or their descriptors.

import assert from 'node:assert/strict'
import { mkdtemp, readdir, readlink, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { DataDisk } from './data-disk.ts'
import { ampleBytes } from './disk-budget.ts'
import { HeldFiles, heldFilesMax } from './held-files.ts'

const onLinux = { skip: process.platform !== 'linux' }

async function holdFiles(t: TestContext, names: readonly string[]) {
  const directory = await realpath(await mkdtemp(join(tmpdir(), 'schedd-held-')))
  for (const name of names) await writeFile(join(directory, name), '')
  const volume = { freeBytes: Infinity, totalBytes: Infinity }
  const held = new HeldFiles(directory, new DataDisk(directory, async () => volume))
  t.after(() => held.close().then(() => rm(directory, { recursive: true, force: true })))
  await held.update()
  const listOpen = async () => {
    const resolve = (number: string) => readlink(`/proc/self/fd/${number}`).catch(() => '')
    const paths = await Promise.all((await readdir('/proc/self/fd')).map(resolve))
    return paths.flatMap((path) => (dirname(path) === directory ? basename(path) : [])).sort()
  }
  return { directory, volume, held, listOpen }
}

test('tables and logs are held until they are deleted, and LOCK never', onLinux, async (t) => {
  const { directory, held, listOpen } = await holdFiles(t, ['01.ldb', '02.log', 'LOCK', 'LOG'])
  await rm(join(directory, '01.ldb'))
  assert.deepEqual(await listOpen(), ['01.ldb (deleted)', '02.log'])
  await writeFile(join(directory, '03.ldb'), '')
  await held.update()
  assert.deepEqual(await listOpen(), ['02.log', '03.ldb'])
  await held.close()
  assert.deepEqual(await listOpen(), [])
})

test('a large store holds only its newest files', onLinux, async (t) => {
  const names = Array.from({ length: heldFilesMax + 5 }, (_, at) => `${999_990 + at}.ldb`)
  const { listOpen } = await holdFiles(t, names)
  assert.deepEqual(await listOpen(), names.slice(5).sort())
})

test('SPACE-6: no file is held when the disk runs low', onLinux, async (t) => {
  const { volume, held, listOpen } = await holdFiles(t, ['01.ldb'])
  volume.freeBytes = ampleBytes
  await held.update()
  assert.deepEqual(await listOpen(), [])
})

test('a folder that cannot be listed releases its files without an error', onLinux, async (t) => {
  const { directory, held, listOpen } = await holdFiles(t, ['01.ldb'])
  await rm(directory, { recursive: true })
  await held.update()
  assert.deepEqual(await listOpen(), [])
})
