// Encodes and decodes the payloads of one shard's log entries, in the format that the cluster
// allows.
//   FORMAT-2. The leader applies the commands that it proposed without decoding them again. They
//       equal what every other replica decodes from the entry.

import type { CommandBatch } from '#machine'
import type { Entry } from '#raft/core'
import { type CommandFields, decodeBatch, encodeBatch } from './codec/command-codec.ts'
import { packedEntryFormat, packEntry, unpackEntry } from './codec/packed-entry.ts'

export class EntryCoder {
  /** Called with the commands of each packed entry that this node is about to propose. */
  onEncoded: (batch: CommandBatch) => void = () => {}
  readonly #allowsPacked: () => boolean
  /**
   * The decoded batch of each payload that has not been applied yet. The map is weak, because a
   * proposal may be dropped or overwritten.
   */
  readonly #known = new WeakMap<Uint8Array, CommandBatch>()

  /**
   * `allowsPacked` returns true once no node can roll back to a build that cannot read packed
   * entries.
   */
  constructor(allowsPacked: () => boolean) {
    this.#allowsPacked = allowsPacked
  }

  readonly encode = (atMs: number, commands: readonly CommandFields[]): Uint8Array => {
    if (!this.#allowsPacked()) return encodeBatch(atMs, commands)
    const { payload, batch } = packEntry(atMs, commands)
    this.#known.set(payload, batch)
    this.onEncoded(batch)
    return payload
  }

  decode({ kind, payload }: Entry): CommandBatch {
    if (kind !== 'command') return { atMs: 0, commands: [] }
    const known = this.#known.get(payload)
    this.#known.delete(payload)
    return known ?? (payload[0] === packedEntryFormat ? unpackEntry(payload) : decodeBatch(payload))
  }

  /** Decodes an entry that will be applied later. */
  peek(entry: Entry): CommandBatch {
    const batch = this.decode(entry)
    this.putBack(entry, batch)
    return batch
  }

  /** Keeps the batch of an entry that has to wait before it is applied. */
  putBack({ payload }: Entry, batch: CommandBatch): void {
    this.#known.set(payload, batch)
  }
}
