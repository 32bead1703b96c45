// Notes on their way to the directory: gathered, written together, in the background.
// Owns: the queue of this node.  Does not: hold up anybody who has something to note.
//   JOURNAL-1. What is noted is written in its order, unless the queue was full or the node died
//       first.
// A note whose answer was lost is written again: it may be there twice, under the same id.

import type { Clock, Timer } from '#base/clock'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { AuditRecord } from './audit-log.ts'
import type { MetadataClient } from './metadata-client.ts'

export const noteLimits = {
  /** Notes that wait at a node; what comes then is dropped, and the log of the node says so. */
  waitingMax: 5_000,
  /** Notes in one entry. */
  perEntryMax: 200,
  timeoutMs: 5_000,
  /** Between two tries while the directory has no leader. */
  retryMs: 500,
  /** A node that stops writes what is left so long. */
  lastWordsMs: 1_000,
} as const

type Waiting = { readonly event: LoggedEvent } | { readonly audit: AuditRecord }

export class JournalWriter {
  private readonly door: Pick<MetadataClient, 'propose'>
  private readonly clock: Clock
  private readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  private waiting: Waiting[] = []
  private dropped = 0
  private writing: Promise<void> | undefined
  private timer: Timer | undefined
  private stopped = false

  constructor(options: {
    readonly door: Pick<MetadataClient, 'propose'>
    readonly clock: Clock
    readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  }) {
    this.door = options.door
    this.clock = options.clock
    this.warn = options.warn
  }

  event(event: LoggedEvent): void {
    this.add({ event })
  }

  audit(audit: AuditRecord): void {
    this.add({ audit })
  }

  private add(note: Waiting): void {
    if (this.waiting.length >= noteLimits.waitingMax) {
      if (this.dropped === 0) this.warn('the directory takes no notes: some are lost', {})
      this.dropped += 1
      return
    }
    this.waiting.push(note)
    this.writeSoon()
  }

  private writeSoon(): void {
    if (this.writing !== undefined || this.timer !== undefined || this.stopped) return
    // What came in the same turn goes with it.
    this.writing = new Promise<void>((resolve) => this.clock.soon(resolve))
      .then(() => this.write())
      .finally(() => {
        this.writing = undefined
        if (this.waiting.length > 0) this.writeSoon()
      })
  }

  private async write(): Promise<void> {
    const notes = this.waiting.slice(0, noteLimits.perEntryMax)
    const events = notes.flatMap((note) => ('event' in note ? [note.event] : []))
    const audits = notes.flatMap((note) => ('audit' in note ? [note.audit] : []))
    try {
      await this.door.propose({ type: 'Note', events, audits }, noteLimits.timeoutMs)
      this.waiting = this.waiting.slice(notes.length)
      if (this.dropped > 0) this.warn('notes of who did what were lost', { count: this.dropped })
      this.dropped = 0
    } catch {
      this.timer = this.clock.after(noteLimits.retryMs, () => {
        this.timer = undefined
        this.writeSoon()
      })
    }
  }

  /** Writes what is left, for a moment. */
  async stop(): Promise<void> {
    const untilMs = this.clock.monotonicMs() + noteLimits.lastWordsMs
    while (this.writing !== undefined && this.clock.monotonicMs() < untilMs) {
      let timer: Timer | undefined
      const isLate = new Promise<void>((resolve) => {
        timer = this.clock.after(untilMs - this.clock.monotonicMs(), resolve)
      })
      await Promise.race([this.writing, isLate])
      timer?.cancel()
    }
    this.stopped = true
    this.timer?.cancel()
  }
}
