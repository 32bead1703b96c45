// Checks that the in-memory store of test clusters returns the same rows as LevelDB.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { raftGroupId } from '#base/brand'
import { createPrng } from '#base/prng'
import { firstSeed } from '#seeds'
import { keys, openStateStore, type ReadView, type StateStore } from '../index.ts'
import { MemoryStateStore } from './memory-state-store.ts'

it(`answers random reads, scans and views as LevelDB does (firstSeed ${firstSeed})`, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-testkit-'))
  const level = await openStateStore(directory)
  t.after(() => level.close().then(() => rmSync(directory, { recursive: true })))
  assert.deepEqual(await readsOf(new MemoryStateStore()), await readsOf(level))
})

async function readsOf(store: StateStore): Promise<string[]> {
  const prng = createPrng(firstSeed)
  const key = (): Uint8Array => keys.taskKey(raftGroupId(1), `default/${prng.range(0, 30)}`)
  const hex = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString('hex')
  const reads: string[] = []
  let view: ReadView = store.view()
  for (let round = 0; round < 100; round += 1) {
    const batch = store.batch()
    for (let i = 0; i < 3; i += 1) batch.put(key(), Uint8Array.of(round, i))
    batch.del(key())
    await store.write(batch)
    if (round % 25 === 24) await store.clear({ from: key(), until: key() })
    const range = {
      from: key(),
      until: key(),
      reverse: round % 2 === 0,
      limitRows: prng.range(1, 9),
    }
    for (const source of [undefined, view]) {
      reads.push(hex((source ?? store).get(key())))
      for await (const page of store.scan(range, source)) {
        reads.push(...page.map((row) => `${hex(row.key)}=${hex(row.value)}`))
      }
    }
    if (round % 7 === 0) view = await view.close().then(() => store.view())
  }
  await view.close()
  return reads
}
