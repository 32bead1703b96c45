// Collects the changes that one flush makes to an index, and adds them to a write batch block by
// block. A block covers 32 consecutive task numbers. This file decides whether its entries get a
// row each or share one row, called a page (index-pages.ts). The caller commits the batch.

import { compareNumbers } from '#base/order'
import {
  blockSize,
  decodePage,
  editPage,
  type NewEntry,
  noPage,
  toPageKey,
  readPlaceMask,
  encodeRowValue,
} from './index-pages.ts'
import type { StateBatch, StateStore } from './state-store.ts'

/** A block with fewer new entries gets rows: looking up its page would cost more than it saves. */
export const pageEntriesMin = 4
/**
 * The limit on the bytes of pages that one index adds to a batch. Removing one entry rewrites up to
 * 31 others, so scattered removals could otherwise make the batch very large.
 */
export const pageBytesPerBatchMax: number = 8 << 20

export interface IndexWriterOptions {
  /** The store from which pages are read. It must contain every earlier flush of this index. */
  readonly store: Pick<StateStore, 'get'>
  /** Builds the key of an entry. `prefix` is a due time or a search term. */
  readonly keyOf: (prefix: number, number: number) => Uint8Array
  /** If false, no new page is created, so that an older version can still read the index. */
  readonly makesPages: boolean
}

/** The changes to the entries that could share one page. */
interface Block {
  readonly prefix: number
  readonly firstNumber: number
  /** The mask of removed entries, with one bit for each position in the block. */
  removed: number
  readonly added: NewEntry[]
  /** The stored page, if it has been loaded. */
  page: Uint8Array | undefined
}

const noHead = new Uint8Array(0)

export class IndexWriter {
  private readonly options: IndexWriterOptions
  private readonly blocks: Block[] = []
  /** The blocks, keyed by their first task number and then by their prefix. */
  private readonly blocksAt = new Map<number, Map<number, Block>>()
  private last: Block | undefined
  private writtenCount = 0
  private pageBytes = 0

  constructor(options: IndexWriterOptions) {
    this.options = options
  }

  /** Removals take effect before additions. An entry that exists is replaced by calling both. */
  remove(prefix: number, number: number): void {
    const block = this.getOrCreateBlock(prefix, number)
    block.removed |= 1 << (number - block.firstNumber)
  }

  /** Adds an entry whose value is `head`, followed by the task's key. */
  add(prefix: number, number: number, key: string, head: Uint8Array = noHead): void {
    const block = this.getOrCreateBlock(prefix, number)
    block.added.push({ place: (number - block.firstNumber) | 0, head, key })
  }

  get blocksLeft(): number {
    return this.blocks.length - this.writtenCount
  }

  /** True if the batch takes no more pages. Write the remaining blocks with `writeAsRows`. */
  get isFull(): boolean {
    return this.pageBytes >= pageBytesPerBatchMax
  }

  /** Reads the pages that the next `blocksMax` blocks need, so that writing them does not block. */
  async loadPages(store: Pick<StateStore, 'getMany'>, blocksMax: number): Promise<void> {
    if (this.writtenCount === 0) this.blocks.sort(compareBlocks)
    const blocks = this.blocks
      .slice(this.writtenCount, this.writtenCount + blocksMax)
      .filter((block) => block.page === undefined && (block.removed !== 0 || this.isDense(block)))
    const pageKeys = blocks.map((block) => toPageKey(this.keyOf(block, 0)))
    const pages = await store.getMany(pageKeys, 'soon')
    for (const [at, block] of blocks.entries()) block.page = pages[at] ?? noPage
  }

  /** Writes up to `blocksMax` more blocks, until `isFull`. Call it after the last change. */
  writeTo(batch: StateBatch, blocksMax: number): void {
    for (let left = blocksMax; left > 0 && this.blocksLeft > 0 && !this.isFull; left -= 1) {
      this.writeBlock(batch, this.takeBlock())
    }
  }

  /**
   * Writes up to `blocksMax` more blocks as rows. `earlier` has to be written before `batch`. It
   * only moves entries from pages to rows, so a crash between the two changes no scan (PAGE-3).
   */
  writeAsRows(batch: StateBatch, earlier: StateBatch, blocksMax: number): void {
    for (let left = blocksMax; left > 0 && this.blocksLeft > 0; left -= 1) {
      const block = this.takeBlock()
      this.moveRemovedToRows(earlier, block)
      this.writeRows(batch, block)
      if (earlier.bytes >= pageBytesPerBatchMax) return
    }
  }

  private getOrCreateBlock(prefix: number, number: number): Block {
    const firstNumber = Math.floor(number / blockSize) * blockSize
    if (this.last?.prefix === prefix && this.last.firstNumber === firstNumber) return this.last
    let byPrefix = this.blocksAt.get(firstNumber)
    if (byPrefix === undefined) this.blocksAt.set(firstNumber, (byPrefix = new Map()))
    this.last = byPrefix.get(prefix)
    if (this.last === undefined) {
      this.last = { prefix, firstNumber, removed: 0, added: [], page: undefined }
      byPrefix.set(prefix, this.last)
      this.blocks.push(this.last)
    }
    return this.last
  }

  private takeBlock(): Block {
    // Sort first: LevelDB finds and inserts a key faster if it is next to the previous one.
    if (this.writtenCount === 0) this.blocks.sort(compareBlocks)
    this.writtenCount += 1
    return this.blocks[this.writtenCount - 1] as Block
  }

  private isDense({ added }: Block): boolean {
    return this.options.makesPages && added.length >= pageEntriesMin
  }

  private takePage(block: Block, pageKey: Uint8Array): Uint8Array {
    const { page } = block
    block.page = undefined
    return page ?? this.options.store.get(pageKey) ?? noPage
  }

  private writeBlock(batch: StateBatch, block: Block): void {
    const { removed, added } = block
    const isDense = this.isDense(block)
    if (!isDense && removed === 0) return this.writeRows(batch, block)
    const pageKey = toPageKey(this.keyOf(block, 0))
    const stored = this.takePage(block, pageKey)
    if (stored === noPage && !isDense) return this.writeRows(batch, block)
    const gone = removed & readPlaceMask(stored)
    // A removed entry that is not in the page must have a row of its own (PAGE-1).
    this.deleteRows(batch, block, removed & ~gone)
    if (gone === 0 && added.length === 0) return
    const bytes = editPage(stored, gone, added)
    this.pageBytes += bytes?.length ?? 0
    writePage(batch, pageKey, bytes)
  }

  private moveRemovedToRows(batch: StateBatch, block: Block): void {
    if (block.removed === 0) return
    const pageKey = toPageKey(this.keyOf(block, 0))
    const stored = this.takePage(block, pageKey)
    const moved = block.removed & readPlaceMask(stored)
    if (moved === 0) return
    for (const [place, value] of decodePage(stored).entries()) {
      const isMoved = value !== undefined && (moved & (1 << place)) !== 0
      if (isMoved) batch.put(this.keyOf(block, place), value)
    }
    writePage(batch, pageKey, editPage(stored, moved, []))
  }

  private writeRows(batch: StateBatch, block: Block): void {
    this.deleteRows(batch, block, block.removed)
    for (const entry of block.added)
      batch.put(this.keyOf(block, entry.place), encodeRowValue(entry))
  }

  private deleteRows(batch: StateBatch, block: Block, places: number): void {
    // Each iteration handles the lowest remaining bit.
    for (let left = places; left !== 0; left &= left - 1) {
      batch.del(this.keyOf(block, 31 - Math.clz32(left & -left)))
    }
  }

  private keyOf({ prefix, firstNumber }: Block, place: number): Uint8Array {
    return this.options.keyOf(prefix, firstNumber + place)
  }
}

function compareBlocks(a: Block, b: Block): number {
  return compareNumbers(a.prefix, b.prefix) || compareNumbers(a.firstNumber, b.firstNumber)
}

function writePage(batch: StateBatch, key: Uint8Array, page: Uint8Array | undefined): void {
  if (page === undefined) batch.del(key)
  else batch.put(key, page)
}
