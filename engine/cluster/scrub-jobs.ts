// Runs requested scrubs one at a time, and keeps their results for polling. A scrub checks all of
// this node's files for corruption (storage/disk-check.ts).

import type { DiskDamage } from '#storage'

/** The number of scrub results that are retained. */
const rememberedMax = 16

export interface ScrubState {
  readonly isDone: boolean
  readonly damage: readonly DiskDamage[]
  /** The error, if the files could not be read. The next request starts the scrub again. */
  readonly problem?: string
}

export class ScrubJobs {
  private readonly read: () => Promise<readonly DiskDamage[]>
  /** Called when a returned result shows damage to data that is in use. */
  private readonly onServedDamage: () => void
  private readonly jobs = new Map<string, ScrubState>()
  private last: Promise<unknown> = Promise.resolve()
  /** The queued scrub, shared by all requests that arrive before it starts. */
  private next: Promise<readonly DiskDamage[]> | undefined

  constructor(read: () => Promise<readonly DiskDamage[]>, onServedDamage: () => void) {
    this.read = read
    this.onServedDamage = onServedDamage
  }

  /** Starts a scrub, or returns its state. A failure is reported once. */
  startOrPoll(job: string): ScrubState {
    const known = this.jobs.get(job)
    if (known === undefined) {
      const begun = { isDone: false, damage: [] }
      this.jobs.set(job, begun)
      void this.run(job)
      return begun
    }
    if (known.problem !== undefined) this.jobs.delete(job)
    if (known.damage.some(({ isServed }) => isServed)) this.onServedDamage()
    return known
  }

  private queueScrub(): Promise<readonly DiskDamage[]> {
    this.next ??= this.last.then(() => {
      this.next = undefined
      return this.read()
    })
    this.last = this.next.catch(() => {})
    return this.next
  }

  private async run(job: string): Promise<void> {
    try {
      this.jobs.set(job, { isDone: true, damage: await this.queueScrub() })
    } catch (error) {
      this.jobs.set(job, { isDone: false, damage: [], problem: String(error) })
    }
    const ended = [...this.jobs].filter(([, state]) => state.isDone || state.problem !== undefined)
    for (const [old] of ended.slice(0, -rememberedMax)) this.jobs.delete(old)
  }
}
