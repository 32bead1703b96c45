// Writes a change atomically that is too large to hold in memory as one batch. Some of its rows go
// ahead in smaller batches, each together with an undo row that holds the row's old value. The last
// batch completes the change and deletes the undo rows.
//   STORAGE-30. A Raft group has undo rows only while a large write is incomplete. After a crash,
//       `undoLargeWrite` restores the rows as they were before that write.
//
//   undo row = key length u16, key, had a value u8, old value

import type { RaftGroupId } from '#base/brand'
import { asBuffer } from './key-bytes.ts'
import { undoKey, undoRange } from './keys.ts'
import type { StateBatch, StateStore } from './state-store.ts'

export class LargeWrite {
  private readonly store: StateStore
  private readonly group: RaftGroupId
  private readonly last: StateBatch
  private part: StateBatch | undefined
  private rowCount = 0

  /** The caller writes the batch `last`, after its final call of `writePart`. */
  constructor(store: StateStore, group: RaftGroupId, last: StateBatch) {
    this.store = store
    this.group = group
    this.last = last
  }

  /**
   * Adds a row to the next part. Each key may be added only once. Readers see the row before the
   * change is complete.
   */
  putAhead(key: Uint8Array, value: Uint8Array): void {
    const undo = undoKey(this.group, this.rowCount)
    this.rowCount += 1
    this.part ??= this.store.batch()
    this.part.put(key, value)
    this.part.put(undo, encodeUndoRow(key, this.store.get(key)))
    this.last.del(undo)
  }

  get partBytes(): number {
    return this.part?.bytes ?? 0
  }

  async writePart(): Promise<void> {
    const { part } = this
    this.part = undefined
    if (part !== undefined) await this.store.write(part)
  }
}

/** Takes back an incomplete large write. A crash in the middle of this is harmless. */
export async function undoLargeWrite(store: StateStore, group: RaftGroupId): Promise<void> {
  for await (const page of store.scan(undoRange(group))) {
    const batch = store.batch()
    for (const undo of page) {
      const keyUntil = 2 + asBuffer(undo.value).readUInt16BE(0)
      const key = undo.value.subarray(2, keyUntil)
      if (undo.value[keyUntil] === 0) batch.del(key)
      else batch.put(key, undo.value.subarray(keyUntil + 1))
      batch.del(undo.key)
    }
    await store.write(batch)
  }
}

function encodeUndoRow(key: Uint8Array, old: Uint8Array | undefined): Uint8Array {
  const length = Buffer.alloc(2)
  length.writeUInt16BE(key.length)
  return Buffer.concat([length, key, ...(old === undefined ? [Buffer.of(0)] : [Buffer.of(1), old])])
}
