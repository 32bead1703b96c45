// Limits a scan by the bytes that it reads. Each scan also has a limit on its rows, but a record
// includes its payload. Ten thousand large ones would hold up the node for many seconds.

import { contentBytes, type TaskRecord } from '#machine'

/** A task up to this size costs nothing here, because the limit on rows is chosen for it. */
const ordinaryBytes = 4 << 10
const scanBytesMax = 32 << 20

export class ReadBudget {
  private bytes = 0
  private readonly share: number

  /** `share` is the fraction of a whole scan's bytes that may be read. */
  constructor(share = 1) {
    this.share = share
  }

  /** Accounts for a task that has been read, and returns it. */
  charge<T extends TaskRecord | undefined>(task: T): T {
    if (task !== undefined) this.bytes += Math.max(0, contentBytes(task) - ordinaryBytes)
    return task
  }

  /** Whether the scan must end, and report its result as incomplete. */
  get isSpent(): boolean {
    return this.bytes >= scanBytesMax * this.share
  }
}
