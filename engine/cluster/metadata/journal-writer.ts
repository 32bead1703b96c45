// Batches cluster events and audit records and proposes them in the background.
//   JOURNAL-1. Records are written in order, unless the queue overflows or the node dies first.
// A batch whose answer was lost is retried, so a record may appear twice under the same id.

import { type Clock, nextTurn, pause, type Timer } from '#base/clock'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { AuditRecord } from './audit-log.ts'
import type { MetadataClient } from './metadata-client.ts'

export const journalLimits = {
  /** Journal records queued on a node; further ones are dropped with a warning. */
  waitingMax: 5_000,
  /** Journal records in one entry. */
  perEntryMax: 200,
  /** An entry with this many records shows that they are arriving in bulk. */
  bulkCountMin: 8,
  /** While records arrive in bulk, an entry that is not full waits this long for more. */
  lingerMs: 100,
  timeoutMs: 5_000,
  /** Between two tries while the metadata group has no leader. */
  retryMs: 500,
  /** A stopping node keeps writing for this long. */
  closeGraceMs: 1_000,
} as const

type Waiting = { readonly event: LoggedEvent } | { readonly audit: AuditRecord }

interface JournalWriterOptions {
  readonly client: Pick<MetadataClient, 'propose'>
  readonly clock: Clock
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class JournalWriter {
  private readonly options: JournalWriterOptions
  private waiting: Waiting[] = []
  private dropped = 0
  private writing: Promise<void> | undefined
  private timer: Timer | undefined
  private stopped = false
  private isFailing = false
  /** On the monotonic clock. */
  private lingerUntilMs = 0

  constructor(options: JournalWriterOptions) {
    this.options = options
  }

  event(event: LoggedEvent): void {
    this.add({ event })
  }

  audit(audit: AuditRecord): void {
    this.add({ audit })
  }

  /**
   * What a caller with many records has to wait for, and then ask again. Undefined: half of the
   * queue is free, or waiting would not help.
   */
  backlog(): Promise<void> | undefined {
    const isCrowded = this.waiting.length > journalLimits.waitingMax / 2
    return isCrowded && !this.isFailing ? this.writing : undefined
  }

  private add(note: Waiting): void {
    if (this.waiting.length >= journalLimits.waitingMax) {
      if (this.dropped === 0)
        this.options.warn('the journal queue is full: records are being lost', {})
      this.dropped += 1
      return
    }
    this.waiting.push(note)
    this.writeSoon()
  }

  private writeSoon(): void {
    if (this.writing !== undefined || this.timer !== undefined || this.stopped) return
    this.writing = this.gather()
      .then(() => this.write())
      .finally(() => {
        this.writing = undefined
        if (this.waiting.length > 0) this.writeSoon()
      })
  }

  /**
   * Waits for records that can share the next entry. Those of the same turn always do. In an import
   * of schedules, each call would otherwise cost a round of consensus for its audit records too.
   */
  private gather(): Promise<void> {
    const { clock } = this.options
    const leftMs = this.lingerUntilMs - clock.monotonicMs()
    const isFull = this.waiting.length >= journalLimits.perEntryMax
    return leftMs > 0 && !isFull ? pause(clock, leftMs) : nextTurn(clock)
  }

  private async write(): Promise<void> {
    const notes = this.waiting.slice(0, journalLimits.perEntryMax)
    const events = notes.flatMap((note) => ('event' in note ? [note.event] : []))
    const audits = notes.flatMap((note) => ('audit' in note ? [note.audit] : []))
    const isBulk = notes.length >= journalLimits.bulkCountMin
    this.lingerUntilMs = isBulk ? this.options.clock.monotonicMs() + journalLimits.lingerMs : 0
    try {
      await this.options.client.propose({ type: 'Note', events, audits }, journalLimits.timeoutMs)
      this.waiting = this.waiting.slice(notes.length)
      if (this.dropped > 0)
        this.options.warn('audit records or events were lost', { count: this.dropped })
      this.dropped = 0
      this.isFailing = false
    } catch {
      this.isFailing = true
      this.timer = this.options.clock.after(journalLimits.retryMs, () => {
        this.timer = undefined
        this.writeSoon()
      })
    }
  }

  /** Drains the queue, within a time limit. */
  async stop(): Promise<void> {
    const untilMs = this.options.clock.monotonicMs() + journalLimits.closeGraceMs
    while (this.writing !== undefined && this.options.clock.monotonicMs() < untilMs) {
      let timer: Timer | undefined
      const isLate = new Promise<void>((resolve) => {
        timer = this.options.clock.after(untilMs - this.options.clock.monotonicMs(), resolve)
      })
      await Promise.race([this.writing, isLate])
      timer?.cancel()
    }
    this.stopped = true
    this.timer?.cancel()
  }
}
