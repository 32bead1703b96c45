// Collects the rows of a shard, and writes them in the order of their keys. LevelDB then never has
// to merge its tables, which would take most of the time of a build.

import { Scratch } from '#base/scratch'
import type { StateBatch } from '#storage'
import { type Database, LevelBatch } from '../../storage/state/state-batch.ts'

const chunkBytes = 16 << 20
const batchRows = 2_000
/** A zero byte, which keeps the order of keys, then the value's chunk, offset and length. */
const placeBytes = 1 + 2 + 3 + 3

export class SortedRows implements StateBatch {
  /** These stay zero, so that the encoder never splits the batch. */
  readonly size = 0
  readonly bytes = 0
  /** Each string has the bytes of a key, followed by the place of its value. */
  private readonly rows: string[] = []
  private readonly chunks: Buffer[] = []
  private readonly scratch = Buffer.alloc(4_096)
  private usedBytes = chunkBytes

  put(key: Uint8Array, value: Uint8Array): void {
    const { scratch, chunks } = this
    if (this.usedBytes + value.length >= chunkBytes) {
      chunks.push(Buffer.allocUnsafeSlow(chunkBytes))
      this.usedBytes = 0
    }
    chunks.at(-1)?.set(value, this.usedBytes)
    scratch.set(key)
    scratch.writeUIntBE(chunks.length - 1, key.length, 3)
    scratch.writeUIntBE(this.usedBytes, key.length + 3, 3)
    scratch.writeUIntBE(value.length, key.length + 6, 3)
    this.rows.push(scratch.toString('latin1', 0, key.length + placeBytes))
    this.usedBytes += value.length
  }

  del(): void {
    throw new Error('a new store has no row to delete')
  }

  /** Of several rows with the same key, the last one that was added wins. */
  async writeTo(database: Database): Promise<void> {
    const { scratch, chunks } = this
    const [keys, values] = [new Scratch(), new Scratch()]
    let batch = new LevelBatch(database, values)
    let written: Promise<void> | undefined
    for (const row of this.rows.sort()) {
      const key = keys.lend(scratch.write(row, 'latin1') - placeBytes)
      key.write(row, 'latin1')
      const { buffer } = chunks[scratch.readUIntBE(key.length, 3)] as Buffer
      const from = scratch.readUIntBE(key.length + 3, 3)
      batch.put(key, new Uint8Array(buffer, from, scratch.readUIntBE(key.length + 6, 3)))
      if (batch.size < batchRows) continue
      await written
      written = batch.chained.write()
      batch = new LevelBatch(database, values)
    }
    await written
    await batch.chained.write()
  }
}
