// Tests checking a running node's files. A failure means that damage is missed, or that a
// concurrent write is mistaken for damage.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import { findDamage } from './disk-check.ts'
import { taskKey } from './state/keys.ts'
import { openStateStore } from './state/state-store.ts'
import { openWal } from './wal/wal.ts'

const group = 1 as RaftGroupId
const fast = { bytesPerSecondMax: Infinity }

/** Opens a node's files. The state from its previous run is in a LevelDB table. */
async function start(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-check-'))
  t.after(() => rmSync(directory, { recursive: true, force: true }))
  const places = { state: join(directory, 'state'), wal: join(directory, 'wal') }
  let store = await openStateStore(places.state)
  const put = async (prefix: string): Promise<void> => {
    const batch = store.batch()
    for (let i = 0; i < 300; i += 1)
      batch.put(taskKey(group, `a/${prefix}${i}`), Buffer.alloc(99, i))
    await store.write(batch)
  }
  await put('old')
  await store.close()
  store = await openStateStore(places.state)
  await put('new')
  const log = await openWal({ directory: places.wal })
  let last = 0
  const append = async (): Promise<void> => {
    last += 1
    const entry = { index: last as LogIndex, term: 1 as Term, kind: 'command' } as const
    await log.write([{ group, entries: [{ ...entry, payload: Buffer.alloc(5_000, 7) }] }])
  }
  for (let i = 0; i < 20; i += 1) await append()
  t.after(async () => {
    await store.close()
    await log.close()
  })
  return { places, append, put }
}

function flip(directory: string, ending: RegExp, at: number): string {
  const name = readdirSync(directory).find((each) => ending.test(each)) ?? ''
  const bytes = readFileSync(join(directory, name))
  bytes[at] = (bytes[at] ?? 0) ^ 4
  writeFileSync(join(directory, name), bytes)
  return name
}

test('files that are written while they are read are sound', async (t) => {
  const { places, append, put } = await start(t)
  const reading = { goesOn: true }
  const write = async (): Promise<void> => {
    for (let i = 0; reading.goesOn; i += 1) {
      await append()
      if (i % 10 === 0) await put(`more${i}-`)
    }
  }
  const written = write()
  for (let i = 0; i < 5; i += 1) assert.deepEqual(await findDamage(places, fast), [])
  reading.goesOn = false
  await written
})

test('a flipped bit is found in each kind of file, by its name', async (t) => {
  const { places } = await start(t)
  const inLog = `wal/${flip(places.wal, /^wal-.*\.log$/, 30_000)}`
  const found = await findDamage(places, fast)
  assert.deepEqual(
    found.map(({ file, isServed }) => [file, isServed]),
    [[inLog, false]],
  )
  assert.match(found[0]?.what ?? '', /at byte \d+/)
  const table = `state/${flip(places.state, /\.ldb$/, 1_000)}`
  const writes = `state/${flip(places.state, /\d\.log$/, 1_000)}`
  assert.deepEqual(
    (await findDamage(places, fast)).map(({ file, isServed }) => [file, isServed]),
    [
      [table, true],
      [writes, false],
      [inLog, false],
    ],
  )
})
