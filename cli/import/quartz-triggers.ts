// Reads Quartz's triggers from its XML files or from an export of its database tables. Both are
// returned as table rows, with column names in lower case.

import { CsvError, parse } from 'csv-parse/sync'
import type { Json } from '../output/output.ts'
import { isObject, parseEntries } from './documents.ts'
import { refuse } from './draft.ts'
import { readXml, type XmlElement } from './xml.ts'

export function readTriggers(text: string): Json[] {
  if (/^\s*</.test(text)) return extractXmlTriggers(readXml(text))
  const rows = /^\s*[[{]/.test(text) ? parseEntries(text, []) : parseCsvRows(text)
  return rows.map((row) =>
    Object.fromEntries(
      Object.entries(isObject(row) ? row : {})
        .filter(
          ([, value]) => value !== null && value !== '' && value !== 'NULL' && value !== '\\N',
        )
        .map(([name, value]) => [name.toLowerCase().trim(), value]),
    ),
  )
}

/**
 * Parses CSV into objects. The separator is a comma, semicolon or tab, whichever the header has.
 */
function parseCsvRows(written: string): Json[] {
  const text = written.trimStart()
  const [header = ''] = text.split(/[\r\n]/, 1)
  const separator = /[,;\t]/.exec(header)?.[0]
  if (separator === undefined || !/trigger_name/i.test(header)) {
    refuse(
      "it is neither Quartz's XML nor a table whose first line names the column TRIGGER_NAME",
      'export the query in docs/guides/migrate.md#quartz as CSV or JSON',
    )
  }
  const rows = parseCsv(text, separator)
  const [names = [], ...others] = rows.filter((row) => row.some((value) => value !== ''))
  return others.map((row, at) => {
    if (row.length !== names.length) {
      refuse(
        `row ${at + 2} has ${row.length} values for ${names.length} columns`,
        'quote values with commas',
      )
    }
    return Object.fromEntries(names.map((name, column) => [name, row[column]]))
  })
}

function parseCsv(text: string, delimiter: string): string[][] {
  try {
    return parse(text, {
      delimiter,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      cast: (value, { quoting }) => (quoting ? value : value.trim()),
    })
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    refuse(`row ${Number(error['records']) + 1} has a stray quote`, 'export it as CSV again')
  }
}

const findChildren = (parents: readonly XmlElement[], name: string): XmlElement[] =>
  parents.flatMap(({ children }) => children.filter((child) => child.name === name))

const readChildText = (element: XmlElement | undefined, name: string): string | undefined =>
  element?.children.find((child) => child.name === name)?.text.trim() || undefined

const columns = {
  trigger_name: 'name',
  trigger_group: 'group',
  job_name: 'job-name',
  job_group: 'job-group',
  priority: 'priority',
  calendar_name: 'calendar-name',
  start_time: 'start-time',
  end_time: 'end-time',
  misfire_instr: 'misfire-instruction',
  cron_expression: 'cron-expression',
  time_zone_id: 'time-zone',
  repeat_count: 'repeat-count',
  repeat_interval: 'repeat-interval',
  start_delay: 'start-time-seconds-in-future',
}

function extractXmlTriggers(root: XmlElement): Json[] {
  if (root.name !== 'job-scheduling-data') {
    refuse(
      `its root is <${root.name}>, not the <job-scheduling-data> of Quartz 1.8 and later`,
      "for triggers from Spring or from code, export Quartz's tables",
    )
  }
  const schedules = findChildren([root], 'schedule')
  const keyOf = (element: XmlElement, prefix = ''): string => {
    const group = readChildText(element, `${prefix}group`) ?? 'DEFAULT'
    return `${group}\n${readChildText(element, `${prefix}name`)}`
  }
  // The list is reversed so that, if two jobs have the same name, the first one wins.
  const jobs = new Map(
    findChildren(schedules, 'job')
      .toReversed()
      .map((job) => [keyOf(job), job]),
  )
  const triggers = findChildren(schedules, 'trigger').flatMap(({ children }) => children)
  return triggers.map((trigger) => {
    const job = jobs.get(keyOf(trigger, 'job-'))
    // The trigger's data comes last, because it overrides the job's.
    const data = findChildren(
      findChildren(job ? [job, trigger] : [trigger], 'job-data-map'),
      'entry',
    )
    const values = Object.entries(columns).map(([column, name]) => [
      column,
      readChildText(trigger, name),
    ])
    return {
      ...(Object.fromEntries(values) as Json),
      // A simple trigger that has neither a count nor an interval runs once.
      ...(readChildText(trigger, 'repeat-interval') ? {} : { repeat_count: 0 }),
      trigger_type: trigger.name.toUpperCase(),
      description: readChildText(trigger, 'description') ?? readChildText(job, 'description'),
      job_class_name: readChildText(job, 'job-class') ?? readChildText(job, 'job-type'),
      data:
        job &&
        Object.fromEntries(
          data.map((one) => [readChildText(one, 'key') ?? '', readChildText(one, 'value') ?? '']),
        ),
    }
  })
}
