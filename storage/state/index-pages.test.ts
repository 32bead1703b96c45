// Tests index pages, which store neighbouring index entries in one row. A failure means that a
// timer is lost or reappears, or that a list misses tasks.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { raftGroupId } from '#base/brand'
import { compareBytes } from '#base/order'
import { createPrng, type Prng } from '#base/prng'
import * as fc from '#fast-check'
import { listSeeds } from '#seeds'
import { decodePage, editPage, noPage, toPageKey } from './index-pages.ts'
import { scanIndex } from './index-scan.ts'
import { IndexWriter } from './index-writer.ts'
import * as keys from './keys.ts'
import { openStateStore, type Row, type ScanRange, type StateStore } from './state-store.ts'

const group = raftGroupId(1)
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const text = ({ key, value }: Row): string =>
  `${hex(key)} ${hex(value).slice(0, 12)} ${hex(value).slice(-24)}`
const half = { numerator: 1, denominator: 2 }

async function temporaryStore(t: TestContext): Promise<StateStore> {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-pages-'))
  const store = await openStateStore(directory)
  t.after(async () => {
    await store.close()
    rmSync(directory, { recursive: true })
  })
  return store
}

async function all(pages: AsyncIterable<readonly Row[]>): Promise<Row[]> {
  const rows: Row[] = []
  for await (const page of pages) rows.push(...page)
  return rows
}

/** An index together with a model of its expected entries. */
class Modelled {
  readonly entries = new Map<string, Row>()
  readonly store: StateStore
  readonly keyOf: (prefix: number, number: number) => Uint8Array
  /**
   * If set, entries are written as single rows, as in a flush whose batch has no room for more
   * pages.
   */
  writesRows = false

  constructor(store: StateStore, keyOf: typeof keys.dueKey) {
    this.store = store
    this.keyOf = (prefix, number) => keyOf(group, prefix, number)
  }

  /** A value replaces the entry, undefined removes it. */
  async flush(changes: Iterable<[number, number, Uint8Array | undefined]>, makesPages = true) {
    const { store, keyOf } = this
    const writer = new IndexWriter({ store, keyOf, makesPages })
    const changed = new Set<string>()
    for (const [prefix, number, value] of changes) {
      const key = keyOf(prefix, number)
      if (changed.has(hex(key))) continue
      changed.add(hex(key))
      const existed = this.entries.delete(hex(key))
      if (value !== undefined) {
        const name = number % 3 === 0 ? 'shop/größe' : 'shop/a'
        writer.add(prefix, number, name, value)
        this.entries.set(hex(key), { key, value: Buffer.concat([value, Buffer.from(name)]) })
      }
      if (existed) writer.remove(prefix, number)
    }
    const batch = store.batch()
    while (writer.blocksLeft > 0 && !this.writesRows) writer.writeTo(batch, 3)
    const entries = async (): Promise<string[]> =>
      (await all(scanIndex(store, this.whole))).map(text)
    const before = this.writesRows ? await entries() : undefined
    while (writer.blocksLeft > 0) {
      const earlier = store.batch()
      writer.writeAsRows(batch, earlier, 3)
      await store.write(earlier)
    }
    if (before !== undefined) assert.deepEqual(await entries(), before, 'a crash changes nothing')
    await store.write(batch)
    return batch.size
  }

  get whole(): ScanRange {
    return { from: this.keyOf(0, 0), until: this.keyOf(100, 0) }
  }

  async assertScan(range: ScanRange, what: string): Promise<void> {
    const { from, until, reverse = false, limitRows } = range
    const inside = [...this.entries.values()]
      .filter(({ key }) => compareBytes(key, from) >= 0 && compareBytes(key, until) < 0)
      .sort((a, b) => (reverse ? -1 : 1) * compareBytes(a.key, b.key))
    const found = await all(scanIndex(this.store, range))
    assert.deepEqual(found.map(text), inside.slice(0, limitRows).map(text), what)
  }

  async storedTypes(): Promise<(string | undefined)[]> {
    const rows = await all(this.store.scan(keys.raftGroupRange(group)))
    return rows.map(({ key }) => keys.parseKey(key)?.type)
  }
}

// The numbers straddle 2^32, so that their upper half is tested too.
const firstNumber = 2 ** 32 - 100
const anyNumber = (prng: Prng): number => firstNumber + prng.range(0, 300)

function* anyChanges(prng: Prng): Generator<[number, number, Uint8Array | undefined]> {
  for (let runs = prng.range(1, 6); runs > 0; runs -= 1) {
    const [prefix, from, step] = [prng.range(5, 8), anyNumber(prng), prng.pick([1, 1, 2, 9])]
    const removes = prng.range(0, 3) === 0
    // Large values end a read after a few rows, in the middle of a block.
    const size = prng.pick([0, 6, 6, 3_000])
    for (let at = prng.pick([0, 2, 40, 90]); at >= 0; at -= 1) {
      yield [prefix, from + at * step, removes ? undefined : Buffer.alloc(size, prng.range(0, 256))]
    }
  }
}

function anyRange(prng: Prng, { keyOf }: Modelled): ScanRange {
  const bound = (): Uint8Array => {
    const key = keyOf(prng.range(4, 9), prng.pick([anyNumber(prng), anyNumber(prng), 2 ** 32 + 31]))
    return prng.pick([key, key, Buffer.concat([key, Buffer.of(0)]), key.subarray(0, -8)])
  }
  const [from, until] = [bound(), bound()].sort(compareBytes) as [Uint8Array, Uint8Array]
  const limit = prng.chance(half) ? { limitRows: prng.pick([1, 5, 33, 200]) } : {}
  return { from, until, reverse: prng.chance(half), ...limit }
}

test('PAGE-1 to PAGE-3: whatever was flushed, a scan finds what rows would hold', async (t) => {
  for (const seed of listSeeds(4)) {
    const prng = createPrng(seed)
    const keyOf = seed % 2 === 0 ? keys.dueKey : keys.indexEntryKey
    const index = new Modelled(await temporaryStore(t), keyOf)
    for (let round = 0; round < 25; round += 1) {
      index.writesRows = round % 5 === 2
      // The first rounds are those of a build without pages.
      await index.flush(anyChanges(prng), round >= 4)
      for (let scans = 0; scans < 8; scans += 1) {
        await index.assertScan(anyRange(prng, index), `seed: ${seed}, round ${round}`)
      }
    }
    const types = new Set(await index.storedTypes())
    assert.equal(types.size, 2, `seed: ${seed}: there are rows and pages`)
    const left = [...index.entries.values()].map(({ key }) => keys.parseKey(key))
    await index.flush(
      left.flatMap((key): [number, number, undefined][] => {
        if (key?.type === 'due') return [[key.dueMs, key.number, undefined]]
        return key?.type === 'index' ? [[key.term, key.number, undefined]] : []
      }),
    )
    assert.deepEqual(await index.storedTypes(), [], `seed: ${seed}: nothing is left behind`)
  }
})

test('neighbours share a row; scattered entries, and all before the upgrade, do not', async (t) => {
  const run = (prefix: number, step: number): [number, number, Uint8Array][] =>
    Array.from({ length: 320 }, (_, at) => [prefix, at * step, Buffer.from('default/a')])
  const index = new Modelled(await temporaryStore(t), keys.dueKey)
  assert.equal(await index.flush(run(1, 1), false), 320)
  assert.equal(await index.flush(run(2, 16)), 320)
  assert.ok(!(await index.storedTypes()).includes('page'))
  assert.equal(await index.flush(run(3, 1)), 10)
  assert.equal(await index.flush(run(3, 1).map(([at, number]) => [at, number, undefined])), 10)
})

test('the bytes of a page are those of the storage layout', () => {
  const page = [
    { place: 31, head: Buffer.from('a/'), key: 'cd' },
    { place: 1, head: Buffer.of(), key: 'a/b' },
  ]
  assert.equal(hex(editPage(noPage, 0, page) ?? Buffer.of()), '800000020003612f620004612f6364')
  const key = toPageKey(keys.indexEntryKey(group, 7, 33))
  assert.equal(hex(key), '0001780000000000000007000000000000003f00')
  assert.throws(() => keys.tryParseIndexEntry(key), /scanIndex/)
})

test('any bytes are refused as a page, or are the one that they are read as', async () => {
  const places = fc.constantFrom('00000001', '00000003', '80000000', '00000000')
  const rest = fc.uint8Array({ maxLength: 8, max: 3 })
  let accepted = 0
  await fc.assert(
    fc.property(places, rest, (head, tail) => {
      const bytes = Buffer.concat([Buffer.from(head, 'hex'), tail])
      let page
      try {
        page = decodePage(bytes)
      } catch {
        return
      }
      accepted += 1
      const entries = page.flatMap((head, place) => (head ? [{ place, head, key: '' }] : []))
      assert.deepEqual(editPage(noPage, 0, entries), bytes)
    }),
    { numRuns: 3_000 },
  )
  assert.ok(accepted > 0)
})
