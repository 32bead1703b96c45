// Tells the directory which groups went on at this node without their majority, until it was heard.
// Owns: the telling.  Does not: know what follows from it (cluster/metadata/recovery.ts).

import type { Clock } from '#base/clock'
import type { StateStore } from '#storage'
import type { MetadataCommand, MetadataOutcome } from '../metadata/metadata-machine.ts'
import type { RecoverGroup } from '../metadata/recovery.ts'
import { noteNews, storedNews } from './recovery-order.ts'

const tellEveryMs = 500
const tellTimeoutMs = 3_000

export class RecoveryNews {
  private readonly store: StateStore
  private readonly clock: Clock
  private readonly onFatal: (error: unknown) => void
  private news: readonly RecoverGroup[]
  private isTelling = false
  private nextMs = 0

  constructor(store: StateStore, clock: Clock, onFatal: (error: unknown) => void) {
    this.store = store
    this.clock = clock
    this.onFatal = onFatal
    this.news = storedNews(store)
  }

  /** Called every fraction of a second. */
  maintain(
    propose: (command: MetadataCommand, timeoutMs: number) => Promise<MetadataOutcome>,
  ): void {
    const [first] = this.news
    const nowMs = this.clock.monotonicMs()
    if (first === undefined || this.isTelling || nowMs < this.nextMs) return
    this.isTelling = true
    propose(first, tellTimeoutMs)
      .then(
        () => this.heard().catch(this.onFatal),
        () => {
          // The directory has no leader yet.
          this.nextMs = nowMs + tellEveryMs
        },
      )
      .finally(() => {
        this.isTelling = false
      })
  }

  private async heard(): Promise<void> {
    const left = this.news.slice(1)
    await noteNews(this.store, left)
    this.news = left
  }
}
