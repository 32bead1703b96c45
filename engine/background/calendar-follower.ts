// Keeps subscribed calendars up to date by downloading their `ics_url` daily and after each change
// to the calendar. It runs on the metadata group's leader. Each calendar stores the time of its
// last download, so a new leader continues where the old one stopped.
//   ICAL-1. If the file cannot be read, the calendar keeps its days.
//   ICAL-2. A download applies only to the calendar version that it was started for. If the
//       calendar has changed meanwhile, the file is downloaded again.

import { type Calendar, buildCalendarChange, ownDays } from '#engine/catalog/calendar-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceOutcome } from '#engine/catalog/resource-table'
import type { Resource } from '#engine/catalog/resource-view'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { joinKey } from '#machine'
import { apiLimits } from '#proto'
import { type LeaderJobContext, tryChange } from '#engine/api/service/leader-job'
import { parseIcalDays } from '#engine/api/calendars/ical-days'
import type { CacheValidators, Download, IcalDownloads } from './ical-download.ts'
import { IcalError } from '#engine/api/calendars/ical-events'

const dayMs = 86_400_000

export const calendarRefreshLimits = {
  /** The interval between successful downloads of a file. */
  intervalMs: dayMs,
  /** The delay after the first failure. It doubles with each further failure. */
  retryMsMin: 60_000,
  retryMsMax: 3_600_000,
  /** The maximum number of concurrent downloads. */
  readingsMax: 8,
  /**
   * After this time even an unchanged file is downloaded again, so that recurrence rules without an
   * end are expanded further into the future.
   */
  cacheAgeMsMax: 30 * dayMs,
  changeTimeoutMs: 5_000,
} as const

export interface CalendarRefresherOptions extends LeaderJobContext {
  readonly store: ResourceStore
  readonly downloads: Pick<IcalDownloads, 'read'>
}

interface DownloadState {
  /** The calendar's version after this node's last write. */
  readonly version: number
  readonly failures: number
  /** The earliest monotonic time at which a failed download is retried. */
  readonly retryMs: number
  readonly file?: { readonly validators: CacheValidators; readonly readMs: number } | undefined
}

export class CalendarRefresher {
  private readonly options: CalendarRefresherOptions
  private readonly known = new Map<string, DownloadState>()
  private readonly underWay = new Map<string, Promise<void>>()
  private following: readonly Resource<Calendar>[] = []
  private generation = -1

  constructor(options: CalendarRefresherOptions) {
    this.options = options
  }

  /**
   * Starts the downloads that are due. It does not wait for them, so a slow server does not delay
   * other calendars.
   */
  startDownloads(): void {
    if (!this.options.leads()) return
    for (const calendar of this.listSubscribed()) {
      if (this.underWay.size >= calendarRefreshLimits.readingsMax) return
      const key = keyOf(calendar.message)
      if (this.underWay.has(key) || !this.isDue(key, calendar)) continue
      const reading = this.refreshCalendar(key, calendar).finally(() => this.underWay.delete(key))
      this.underWay.set(key, reading)
    }
  }

  /** Resolves when the running downloads have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.underWay.values())
  }

  private listSubscribed(): readonly Resource<Calendar>[] {
    const { view } = this.options
    if (view.generation === this.generation) return this.following
    this.generation = view.generation
    this.following = view.everyCalendar().filter(({ message }) => message.icsUrl !== '')
    const keys = new Set(this.following.map(({ message }) => keyOf(message)))
    for (const key of this.known.keys()) if (!keys.has(key)) this.known.delete(key)
    return this.following
  }

  private isDue(key: string, calendar: Resource<Calendar>): boolean {
    const { clock } = this.options
    const { lastError, lastReadTime, readPending } = calendar.message
    const known = this.findDownloadState(key, calendar)
    if (known !== undefined && known.failures > 0) return clock.monotonicMs() >= known.retryMs
    if (lastError !== '' || readPending) return true
    // A time far in the future was recorded by a wrong clock, and must not suspend the downloads.
    const ageMs = Math.abs(clock.wallMs() - (timestampMs(lastReadTime) ?? 0))
    return ageMs >= calendarRefreshLimits.intervalMs
  }

  private async refreshCalendar(key: string, calendar: Resource<Calendar>): Promise<void> {
    const { downloads, clock } = this.options
    const { message } = calendar
    const known = this.findDownloadState(key, calendar)
    const isFresh =
      clock.monotonicMs() - (known?.file?.readMs ?? 0) < calendarRefreshLimits.cacheAgeMsMax
    const file = isFresh ? known?.file : undefined
    const at = { namespace: message.namespace, url: message.icsUrl, known: file?.validators }
    const download = await downloads.read(at)
    try {
      const read = applyDownload(message, download, clock.wallMs())
      if (typeof read === 'string') return await this.recordFailure(key, calendar, read)
      const readMs = clock.monotonicMs()
      const kept = download.type === 'changed' ? { validators: download.validators, readMs } : file
      const lastReadTime = toTimestamp(clock.wallMs())
      const outcome = await this.write(calendar, { ...read, lastReadTime, lastError: '' })
      if (outcome.ok) {
        const [version = 0] = outcome.versions
        this.known.set(key, { version, failures: 0, retryMs: 0, file: kept })
      } else if (outcome.code === 'LIMIT') {
        const error = `its days would exceed the limit ${outcome.limit ?? ''} of the cluster`
        await this.recordFailure(key, calendar, error)
      }
    } catch (error) {
      // This node is no longer the metadata leader; the next leader downloads the file.
      this.retryLater(key, calendar)
      const fields = { calendar: key, error: String(error) }
      this.options.warn('days of a calendar could not be written', fields)
    }
  }

  /**
   * Stores the error in the calendar and keeps its days (ICAL-1). A repeated error is not written
   * again.
   */
  private async recordFailure(
    key: string,
    calendar: Resource<Calendar>,
    lastError: string,
  ): Promise<void> {
    const { message } = calendar
    this.retryLater(key, calendar)
    if (message.lastError === lastError) return
    this.options.warn('the file of a calendar can not be used', { calendar: key, error: lastError })
    const outcome = await this.write(calendar, { ...message, lastError })
    const known = this.known.get(key)
    const [version = 0] = outcome.ok ? outcome.versions : []
    if (outcome.ok && known !== undefined) this.known.set(key, { ...known, version })
  }

  private retryLater(key: string, calendar: Resource<Calendar>): void {
    const { retryMsMin, retryMsMax } = calendarRefreshLimits
    const known = this.findDownloadState(key, calendar)
    const failures = (known?.failures ?? 0) + 1
    const delayMs = Math.min(retryMsMax, retryMsMin * 2 ** (failures - 1))
    const retryMs = this.options.clock.monotonicMs() + delayMs
    const version = calendar.record?.version ?? 0
    this.known.set(key, { version, failures, retryMs, file: known?.file })
  }

  /**
   * Returns this node's download state for the calendar, or undefined if a client or another leader
   * has changed the calendar since that state was recorded.
   */
  private findDownloadState(
    key: string,
    { record }: Resource<Calendar>,
  ): DownloadState | undefined {
    const known = this.known.get(key)
    return known?.version === record?.version ? known : undefined
  }

  /**
   * Writes the calendar. The write is refused if the calendar has changed since the download
   * started (ICAL-2).
   */
  private write({ record }: Resource<Calendar>, calendar: Calendar): Promise<ResourceOutcome> {
    const { namespace, calendarId: id } = calendar
    const next = { ...calendar, readPending: false }
    const change = buildCalendarChange({ namespace, id }, record?.version ?? 0, next)
    return tryChange(this.options, [change], calendarRefreshLimits.changeTimeoutMs)
  }
}

const keyOf = ({ namespace, calendarId }: Calendar): string => joinKey(namespace, calendarId)

/**
 * Returns the calendar with the days that the user entered plus the days of the file, or an error
 * message.
 */
function applyDownload(calendar: Calendar, download: Download, nowMs: number): Calendar | string {
  if (download.type === 'failed') return download.error
  if (download.type === 'unchanged') return calendar
  try {
    const own = ownDays(calendar)
    const daysMax = apiLimits.calendarDayCountMax - own.length
    const { icsOnly: only, icsExcept: except } = calendar
    const file = parseIcalDays(download.text, nowMs, { only, except, daysMax, isSubscribed: true })
    const days = [...own, ...file.days.map((day) => ({ ...day, fromIcsUrl: true }))]
    return { ...calendar, days, readWarnings: [...file.warnings] }
  } catch (error) {
    if (error instanceof IcalError) return `it ${error.message}`
    throw error
  }
}
