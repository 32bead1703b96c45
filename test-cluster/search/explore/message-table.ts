// Assigns an id to every Raft message that the model checker sees, and finds the equivalent message
// when the nodes are renamed.

import { nodeId } from '#base/brand'
import type { PeerMessage } from '../../../raft/core/index.ts'
import { serializeState, type Renaming } from './picture.ts'

/** A snapshot message carries the ids of the entries that it covers, in place of real state. */
export type Sent = PeerMessage & { readonly image?: readonly number[] }

export class MessageTable {
  readonly #messages: Sent[] = []
  readonly #ids = new Map<string, number>()

  get count(): number {
    return this.#messages.length
  }

  add(message: Sent): number {
    const text = serializeState(message)
    const known = this.#ids.get(text)
    if (known !== undefined) return known
    const id = this.#messages.length
    this.#messages.push(message)
    this.#ids.set(text, id)
    return id
  }

  at(id: number): Sent {
    return this.#messages[id] as Sent
  }

  /**
   * Renames the sender and receiver. Only snapshots and membership entries contain other node ids.
   */
  renamed(id: number, renaming: Renaming): number {
    const message = this.at(id)
    return this.add({
      ...message,
      from: nodeId(renaming[message.from] as number),
      to: nodeId(renaming[message.to] as number),
    })
  }
}
