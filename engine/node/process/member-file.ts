// Lists the client addresses of the cluster's nodes in a text file in the data directory, one on
// each line. schedctl on the same machine reads it when this node does not answer
// (cli/settings/known-members.ts). The node itself never reads it, so the file may be lost.

import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

export const memberFilePath = (dataDirectory: string): string => join(dataDirectory, 'members')

export class MemberFile {
  readonly #path: string | undefined
  #text = ''
  #lastWrite = Promise.resolve()

  /** Without a path, as in a simulation, nothing is written. */
  constructor(path: string | undefined) {
    this.#path = path
  }

  /** Replaces the file in the background, if the addresses have changed. */
  save(addresses: readonly string[]): void {
    const [path, text] = [this.#path, `${addresses.join('\n')}\n`]
    if (path === undefined || text === this.#text) return
    this.#text = text
    this.#lastWrite = this.#lastWrite
      .then(() => writeFile(`${path}.tmp`, text))
      .then(() => rename(`${path}.tmp`, path))
      // A failing disk is reported by the log and the state store. Try again at the next change.
      .catch(() => void (this.#text = ''))
  }

  /** Waits for the writes in progress. */
  close(): Promise<void> {
    return this.#lastWrite
  }
}
