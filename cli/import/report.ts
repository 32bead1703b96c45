// Builds the output of `schedctl import`. It validates the drafted schedules with the server's own
// evaluator, and writes them as a resource file for `schedctl apply`. YAML comments list the next
// run times, the differences from the old scheduler, and the entries that were refused. In JSON,
// that information is under the key `x-import`.

import { stringify } from 'yaml'
import { compileSpec, type PlainSpec, SpecError } from '#engine'
import { apiLimits } from '#proto'
import type { Json } from '../output/output.ts'
import { type Draft, formatSeconds, type Entry, translateEntry, type Imported } from './draft.ts'
import { isSecretName, refuse, type Timing } from './draft.ts'

const nextTimesCount = 3

export interface ReportOptions {
  readonly source: string
  readonly queue: string
  /**
   * Whether the file also defines the queue. It must not if the user named an existing queue,
   * because applying the definition would clear that queue's settings.
   */
  readonly definesQueue: boolean
  readonly nowMs: number
}

export interface Report {
  readonly text: string
  /** The report as JSON. The key `x-import` replaces the comments, and `apply` ignores it. */
  readonly document: Json
  readonly entries: readonly Entry[]
}

export function buildReport(imported: Imported, options: ReportOptions): Report {
  const ids = new Set<string>()
  const next = new Map<Draft, number[]>()
  const entries = imported.entries.map((entry) => {
    if (entry.type === 'refused') return entry
    return translateEntry(entry.origin, (notes) => {
      const { draft } = entry
      notes.push(...new Set(entry.notes), ...checkPayload(draft.template))
      next.set(draft, nextTimes(draft.timing, options.nowMs, nextTimesCount))
      if (ids.has(draft.id)) refuse(`an earlier entry has the id ${draft.id}`, 'rename one of them')
      ids.add(draft.id)
      if (draft.wasDisabled) notes.push('It was switched off at the source.')
      return draft
    })
  })
  const taken = entries.filter((entry) => entry.type === 'taken')
  const refused = entries.filter((entry) => entry.type === 'refused')
  const drafts = taken.map(({ draft }) => draft)
  const support = listSupportingResources(drafts, options)
  const lines = [
    ...imported.notes.map((note) => comment(note)),
    ...refused.flatMap((entry) => ['', ...formatRefusal(entry).map((line) => comment(line))]),
    '',
    'resources:',
    ...support.flatMap((resource) => [
      comment('Remove this once it has settings of your own: "apply" would clear them.', '  '),
      formatYamlItem(resource),
    ]),
    ...taken.flatMap(({ origin, draft, notes }) => {
      const times = (next.get(draft) ?? []).map((ms) => formatLocalTime(ms, draft.timing.timeZone))
      const about = [origin, `next: ${times.join(', ')}`, ...notes.map((note) => `note: ${note}`)]
      const schedule = buildSchedule(draft, options)
      return ['', ...about.map((line) => comment(line, '  ')), formatYamlItem({ schedule })]
    }),
  ]
  const document = {
    'x-import': {
      notes: imported.notes,
      notImported: refused.map(({ origin, reason, nearest }) => ({ origin, reason, nearest })),
      imported: taken.map(({ origin, draft, notes }) => {
        const times = (next.get(draft) ?? []).map((ms) => new Date(ms).toISOString())
        return { origin, scheduleId: draft.id, nextTimes: times, notes }
      }),
    },
    resources: [
      ...support,
      ...drafts.map((draft) => ({ schedule: buildSchedule(draft, options) })),
    ],
  }
  return { text: lines.join('\n').trimStart(), document, entries }
}

export function formatRefusal(entry: Entry & { readonly type: 'refused' }): string[] {
  const { origin, reason, nearest } = entry
  return [`not imported: ${origin}`, `  why: ${reason}`, `  try: ${nearest}`].map(oneLine)
}

/**
 * Replaces line breaks and control characters. A line break in an imported name would end the YAML
 * comment, and the rest of the name would be applied as configuration.
 */
const oneLine = (text: string): string => text.replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, ' ')
const comment = (text: string, indent = ''): string => `${indent}# ${oneLine(text)}`

function formatYamlItem(resource: Json): string {
  const style = { blockQuote: false, doubleQuotedAsJSON: true, aliasDuplicateObjects: false }
  const text = stringify({ resources: [resource] }, { ...style, lineWidth: 0 })
  return text.slice('resources:\n'.length, -1)
}

function listSupportingResources(
  drafts: readonly Draft[],
  { queue, definesQueue }: ReportOptions,
): Json[] {
  const connections = new Map(
    drafts.map(({ connection }) => [connection?.['connectionId'], connection]),
  )
  return [
    ...(definesQueue && drafts.length > 0 ? [{ queue: { queueId: queue } }] : []),
    ...[...connections.values()].flatMap((connection) => (connection ? [{ connection }] : [])),
  ]
}

function buildSchedule(draft: Draft, { source, queue }: ReportOptions): Json {
  const { description, ...policies } = draft.schedule
  return {
    scheduleId: draft.id,
    description:
      typeof description === 'string' && description !== ''
        ? description.slice(0, apiLimits.descriptionCharsMax).toWellFormed()
        : undefined,
    labels: { 'imported-from': source, ...(draft.wasDisabled ? { 'was-disabled': 'yes' } : {}) },
    // This pauses the schedule only when it is created, so a repeated import does not pause a
    // schedule that the user has since resumed.
    initialPauseReason: `imported from ${source}`,
    spec: buildSpec(draft.timing),
    ...policies,
    taskTemplate: { queue, ...draft.template },
  }
}

function buildSpec(timing: Timing): Json {
  const { cron, excludeCron, interval, atMs, timeZone, gap, overlap } = timing
  const iso = (ms: number | undefined) => (ms === undefined ? ms : new Date(ms).toISOString())
  const phase = interval?.phaseMs ? formatSeconds(interval.phaseMs) : undefined
  const hasChanges = cron !== undefined && !/^(Etc\/)?UTC$/.test(timeZone)
  return {
    cron: cron && [cron],
    excludeCron: excludeCron && [excludeCron],
    intervals: interval && [{ every: formatSeconds(interval.everyMs), phase }],
    times: atMs === undefined ? undefined : [iso(atMs)],
    startTime: iso(timing.startMs),
    endTime: iso(timing.endMs),
    endDate: timing.endDate,
    timeZone,
    dstGapPolicy: hasChanges ? gap && `DST_GAP_POLICY_${gap}` : undefined,
    dstOverlapPolicy: hasChanges ? overlap && `DST_OVERLAP_POLICY_${overlap}` : undefined,
  }
}

/** Computes the next run times. Refuses a timing that is invalid or has no future runs. */
export function nextTimes(timing: Timing, fromMs: number, count: number): number[] {
  const listed = <T>(value: T | undefined): T[] => (value === undefined ? [] : [value])
  const spec: PlainSpec = {
    cron: listed(timing.cron),
    excludeCron: listed(timing.excludeCron),
    intervals: listed(timing.interval).map((interval) => ({ ...interval, anchor: 'EPOCH' })),
    times: listed(timing.atMs),
    excludeTimes: [],
    startMs: timing.startMs,
    endMs: timing.endMs,
    endDate: timing.endDate,
    timeZone: timing.timeZone,
    gap: timing.gap ?? 'SHIFT_FORWARD',
    overlap: timing.overlap ?? 'FIRST',
  }
  try {
    const times = compileSpec(spec, '').preview(fromMs, count)
    if (times.length > 0) return times
  } catch (error) {
    if (!(error instanceof SpecError)) throw error
    // People write "0 0 31 2 *" to mean "never". Replace the evaluator's message, because following
    // its advice would make such a job run.
    if (error.message.includes('never comes in these months')) {
      refuse(
        'it never runs: its months have no such day',
        'leave it out, and create a task whenever it is to run',
      )
    }
    refuse(`schedd does not accept its times (${error.message})`, 'correct them in the file')
  }
  return refuse('it has no time in the future', 'leave it out, or give it a later time')
}

function checkPayload({ payloadText, payload, target }: Json): string[] {
  const text = typeof payloadText === 'string' ? payloadText : ''
  const bytes =
    typeof payload === 'string' ? Buffer.byteLength(payload, 'base64') : Buffer.byteLength(text)
  if (bytes > apiLimits.payloadBytesDefaultMax) {
    refuse(`its payload has ${bytes} bytes`, 'keep the data in a store, and send a reference')
  }
  const names = `${text} ${JSON.stringify(target)}`.matchAll(/(?<![\w-])([\w-]{1,40})(?:=|"\s*:)/g)
  const secret = [...names].find(([, name = '']) => name !== 'credential' && isSecretName(name))
  if (secret === undefined) return []
  return [`"${secret[1]}" in its payload or URL may be a secret. Check before you share this file.`]
}

/** The formatters are cached, because creating one takes far longer than using it. */
const formatsByZone = new Map<string, { day: Intl.DateTimeFormat; time: Intl.DateTimeFormat }>()

function formatLocalTime(ms: number, timeZone: string): string {
  const formats = formatsByZone.get(timeZone) ?? {
    day: new Intl.DateTimeFormat('en-US', { timeZone, weekday: 'short' }),
    // Swedish dates are written as in ISO 8601.
    time: new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' }),
  }
  formatsByZone.set(timeZone, formats)
  return `${formats.day.format(ms)} ${formats.time.format(ms).replace(/:00$/, '')}`
}
