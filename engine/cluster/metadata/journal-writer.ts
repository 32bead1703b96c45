// Batches this node's cluster events and audit records (together, the "journal"), and proposes them
// to the metadata group in the background.
//   JOURNAL-1. Records are written in order, unless the queue overflows or the node dies first. A
//       batch whose response was lost is retried, so a record may appear twice under the same id.

import { type Clock, nextTurn, pause, type Timer } from '#base/clock'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { AuditRecord } from './audit-log.ts'
import type { MetadataClient } from './metadata-client.ts'

export const journalLimits = {
  /** The maximum number of queued records. Further ones are dropped with a warning. */
  waitingMax: 5_000,
  /** The maximum number of records in one log entry. */
  perEntryMax: 200,
  /** An entry with this many records shows that they are arriving in bulk. */
  bulkCountMin: 8,
  /** While records arrive in bulk, an entry that is not full waits this long for more. */
  lingerMs: 100,
  timeoutMs: 5_000,
  /** The delay before a failed proposal is retried, for example while there is no leader. */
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
  /** The monotonic time until which the next entry waits for more records. */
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
   * Provides backpressure to a caller with many records, which should await the result and call
   * again. Returns undefined if half of the queue is free, or if writes are failing and waiting
   * would not help.
   */
  backlog(): Promise<void> | undefined {
    const isHalfFull = this.waiting.length > journalLimits.waitingMax / 2
    return isHalfFull && !this.isFailing ? this.writing : undefined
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
   * Waits for more records to share the next entry: one turn of the event loop, or longer if they
   * arrive in bulk. In an import of schedules, each call would otherwise cost an extra round of
   * consensus for its audit records.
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
