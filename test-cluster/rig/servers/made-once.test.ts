// Tests the cache of build results that test files share. A failure means that test files repeat
// each other's builds, or use one that is half done.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { createFolderOnce } from './made-once.ts'

function parentFor(t: TestContext): string {
  const parent = mkdtempSync(join(tmpdir(), 'schedd-made-once-'))
  t.after(() => rmSync(parent, { recursive: true }))
  return parent
}

test('of those who ask at the same time, one fills the folder', async (t) => {
  if (process.platform !== 'linux') return t.skip('needs Linux: only its sockets can be locks')
  const folder = join(parentFor(t), 'made')
  let fillCount = 0
  const fill = async (partial: string): Promise<void> => {
    fillCount += 1
    await writeFile(join(partial, 'file'), '')
    assert.equal(existsSync(folder), false)
  }
  await Promise.all([createFolderOnce(folder, fill), createFolderOnce(folder, fill)])
  assert.deepEqual(readdirSync(await createFolderOnce(folder, fill)), ['file'])
  assert.equal(fillCount, 1)
})

test('a failure leaves nothing behind', async (t) => {
  const parent = parentFor(t)
  const made = createFolderOnce(join(parent, 'made'), async (partial) => {
    await writeFile(join(partial, 'half'), '')
    throw new Error('the compiler failed')
  })
  await assert.rejects(made, /the compiler failed/)
  assert.deepEqual(readdirSync(parent), [])
})
