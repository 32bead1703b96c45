// Checks when a round reaches the disk. A failure means that the disk idles while a node applies
// entries, so that every commit under load takes longer.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logIndex, raftGroupId, term } from '#base/brand'
import type { FilePort } from '../disk/files.ts'
import { open } from '../testing/log-fixture.ts'
import { SimulatedDisk } from '../testing/simulated-files.ts'

test('the disk has a round before the caller of `write` continues', async () => {
  const disk = new SimulatedDisk()
  let writeCount = 0
  const openCounted: FilePort['open'] = async (path, mode) => {
    const file = await disk.files.open(path, mode)
    return {
      ...file,
      writeDurably(buffers, position) {
        writeCount += 1
        return file.writeDurably(buffers, position)
      },
    }
  }
  const log = await open(disk, { files: { ...disk.files, open: openCounted } })
  const write = (index: number): Promise<void> => {
    const payload = Uint8Array.of(index)
    const entry = { index: logIndex(index), term: term(1), kind: 'command', payload } as const
    return log.write([{ group: raftGroupId(1), entries: [entry], hardState: undefined }])
  }
  // The first round also looks for old segments that are worth copying.
  await write(1)
  const countBefore = writeCount
  const writing = write(2)
  assert.equal(writeCount, countBefore + 1)
  await writing
  await log.close()
})
