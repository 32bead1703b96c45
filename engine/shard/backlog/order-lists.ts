// The part of the backlog index that lists the due first attempts of each ordering key, in order.
// Only a list's first task, its "head", is also listed in a line.
//
// Applying a grant must know at once whether another task is ahead (ORDER-7), and the store can
// read synchronously only by key. A list is therefore a root row with its first tasks, which links
// to pages with the others.
//   BACKLOG-8. A page never changes: it is replaced under a new id. A reader whose root a flush has
//       just replaced thus finds either the old page or none, and then reads the root again.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import type { DueRow } from '#machine'
import { backlogKey, type StateBatch } from '#storage'
import { dueExtra } from '../codec/due-codec.ts'
import { packr } from '../codec/layout.ts'
import { type BacklogIndex, tables } from './backlog-index.ts'

const tasksPerPageMax = 128
/** A reader keeps about this many decoded tasks. */
const cachedTasksMax = 4_096
/** It also keeps each list in which it had to pass this many. Unflushed changes bound those. */
const passedMin = 32

/** A task's scheduled time and number decide its place in the list. */
type Position = readonly [atMs: number, number: number, ...rest: unknown[]]
type Item = readonly [
  atMs: number,
  number: number,
  dueMs: number,
  priority: number,
  key: string,
  extra: ReturnType<typeof dueExtra.encode>,
]
/** The position of a page's first task, and the page's id. */
type Link = readonly [atMs: number, number: number, id: number]
type Root = [items: Item[], links: Link[]]

/** What a flush changes in one list. A task that is in both sets is replaced. */
export interface ListChange {
  readonly added: readonly DueRow[]
  readonly removed: readonly DueRow[]
}

export interface ListWriter {
  readonly index: BacklogIndex
  readonly batch: StateBatch
  readonly takeId: () => number
}

export function buildRootKey(group: RaftGroupId, among: string): Uint8Array {
  return Buffer.concat([backlogKey(group, tables.orderRoots), Buffer.from(among)])
}

/** Finds the first task of a list that still waits. Each flush needs a new reader. */
export class OrderReader {
  readonly #index: BacklogIndex
  readonly #isStale: (row: DueRow) => boolean
  /** What is left of each list. Without it, a bulk cancel would pass the same tasks many times. */
  readonly #rests = new Map<string, Root>()
  readonly #advanced = new Map<string, Root>()
  #cachedCount = 0

  constructor(index: BacklogIndex, isStale: (row: DueRow) => boolean) {
    this.#index = index
    this.#isStale = isStale
  }

  findFirst(among: string): DueRow | undefined {
    const { store, group } = this.#index
    let passedCount = 0
    let rest = this.#advanced.get(among) ?? this.#rests.get(among) ?? this.#readRoot(among)
    let missingId: number | undefined
    for (;;) {
      const [items, links] = rest
      for (; items[0] !== undefined; items.shift()) {
        const row = toRow(items[0])
        if (!this.#isStale(row)) return row
        passedCount += 1
        if (passedCount === passedMin) this.#advanced.set(among, rest)
      }
      const id = links.shift()?.[2]
      if (id === undefined) return undefined
      const page = store.get(backlogKey(group, tables.orderPages, id))
      if (page === undefined && id !== missingId) {
        missingId = id
        this.#advanced.delete(among)
        rest = this.#readRoot(among)
      } else rest[0] = decodePage(page)
    }
  }

  #readRoot(among: string): Root {
    const { store, group } = this.#index
    const root = decodeRoot(store.get(buildRootKey(group, among)))
    if (this.#cachedCount > cachedTasksMax) {
      this.#rests.clear()
      this.#cachedCount = 0
    }
    this.#cachedCount += root[1].length > 0 ? tasksPerPageMax : 1 + root[0].length
    this.#rests.set(among, root)
    return root
  }
}

/** Adds a list's changes to a flush, and returns its heads before and after them. */
export async function rewriteList(
  writer: ListWriter,
  stored: { readonly key: Uint8Array; readonly value: Uint8Array | undefined },
  change: ListChange,
): Promise<[before: DueRow | undefined, after: DueRow | undefined]> {
  const [first, links] = decodeRoot(stored.value)
  const added = Map.groupBy(change.added.map(toItem), (item) => countLinksUpTo(links, item))
  const shortened = new Set(change.removed.map((row) => countLinksUpTo(links, toItem(row))))
  const gone = new Set(change.removed.map(({ number }) => number))
  const root: Root = [[], []]
  for (const [at, link] of [undefined, ...links].entries()) {
    if (link !== undefined && root[0].length > 0 && !added.has(at) && !shortened.has(at)) {
      root[1].push(link)
      continue
    }
    const before = link === undefined ? first : await takePage(writer, link)
    const items = before.filter(([, number]) => !gone.has(number)).concat(added.get(at) ?? [])
    appendItems(writer, root, items.sort(compare))
  }
  const [[head]] = root
  if (head === undefined) writer.batch.del(stored.key)
  else writer.batch.put(stored.key, packr.pack(root))
  return [first[0] && toRow(first[0]), head && toRow(head)]
}

/** Divides the tasks evenly, so that insertions into a full page do not leave tiny ones. */
function appendItems({ index, batch, takeId }: ListWriter, root: Root, items: Item[]): void {
  const size = Math.ceil(items.length / Math.ceil(items.length / tasksPerPageMax))
  for (let from = 0; from < items.length; from += size) {
    const page = items.slice(from, from + size)
    if (root[0].length === 0) {
      root[0] = page
      continue
    }
    const [atMs, number] = page[0] as Item
    const id = takeId()
    batch.put(backlogKey(index.group, tables.orderPages, id), packr.pack(page))
    root[1].push([atMs, number, id])
  }
}

async function takePage({ index, batch }: ListWriter, [, , id]: Link): Promise<Item[]> {
  const key = backlogKey(index.group, tables.orderPages, id)
  const [page] = await index.store.getMany([key], 'soon')
  batch.del(key)
  return decodePage(page)
}

/** The result says which page a position belongs to. The root's own tasks count as page 0. */
function countLinksUpTo(links: readonly Link[], position: Position): number {
  let [from, until] = [0, links.length]
  while (from < until) {
    const middle = (from + until) >> 1
    if (compare(links[middle] as Link, position) <= 0) from = middle + 1
    else until = middle
  }
  return from
}

function compare(a: Position, b: Position): number {
  return a[0] - b[0] || a[1] - b[1]
}

function decodeRoot(bytes: Uint8Array | undefined): Root {
  return bytes === undefined ? [[], []] : packr.unpack(bytes)
}

function decodePage(bytes: Uint8Array | undefined): Item[] {
  return packr.unpack(defined(bytes, 'BACKLOG-8: the current root links to stored pages'))
}

function toItem({ number, dueMs, priority, key, extra }: DueRow): Item {
  const own = defined(extra, 'a listed task has an ordering key')
  return [own.turn?.atMs ?? 0, number, dueMs, priority, key, dueExtra.encode(own)]
}

function toRow([, number, dueMs, priority, key, extra]: Item): DueRow {
  return { dueMs, number, kind: 'FIRE', priority, key, extra: dueExtra.decode(extra) }
}
