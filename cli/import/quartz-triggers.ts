// Reads Quartz's triggers from its XML files or from an export of its database tables. Both are
// returned as table rows, with column names in lower case.

import { CsvError, parse } from 'csv-parse/sync'
import type { Json } from '../output/output.ts'
import { isObject, itemsOf } from './documents.ts'
import { refuse } from './draft.ts'
import { readXml, type XmlElement } from './xml.ts'

export function readTriggers(text: string): Json[] {
  if (/^\s*</.test(text)) return triggersOfXml(readXml(text))
  const rows = /^\s*[[{]/.test(text) ? itemsOf(text, []) : rowsOfCsv(text)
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
function rowsOfCsv(written: string): Json[] {
  const text = written.trimStart()
  const [header = ''] = text.split(/[\r\n]/, 1)
  const separator = /[,;\t]/.exec(header)?.[0]
  if (separator === undefined || !/trigger_name/i.test(header)) {
    refuse(
      "it is neither Quartz's XML nor a table whose first line names the column TRIGGER_NAME",
      'export the query in docs/guides/import-quartz.md as CSV or JSON',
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

const childrenOf = (parents: readonly XmlElement[], name: string): XmlElement[] =>
  parents.flatMap(({ children }) => children.filter((child) => child.name === name))

const textOf = (element: XmlElement | undefined, name: string): string | undefined =>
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

function triggersOfXml(root: XmlElement): Json[] {
  if (root.name !== 'job-scheduling-data') {
    refuse(
      `its root is <${root.name}>, not the <job-scheduling-data> of Quartz 1.8 and later`,
      "for triggers from Spring or from code, export Quartz's tables",
    )
  }
  const schedules = childrenOf([root], 'schedule')
  const keyOf = (element: XmlElement, prefix = ''): string =>
    `${textOf(element, `${prefix}group`) ?? 'DEFAULT'}\n${textOf(element, `${prefix}name`)}`
  // The list is reversed so that, if two jobs have the same name, the first one wins.
  const jobs = new Map(
    childrenOf(schedules, 'job')
      .toReversed()
      .map((job) => [keyOf(job), job]),
  )
  const triggers = childrenOf(schedules, 'trigger').flatMap(({ children }) => children)
  return triggers.map((trigger) => {
    const job = jobs.get(keyOf(trigger, 'job-'))
    // The trigger's data comes last, because it overrides the job's.
    const data = childrenOf(childrenOf(job ? [job, trigger] : [trigger], 'job-data-map'), 'entry')
    const values = Object.entries(columns).map(([column, name]) => [column, textOf(trigger, name)])
    return {
      ...(Object.fromEntries(values) as Json),
      // A simple trigger that has neither a count nor an interval runs once.
      ...(textOf(trigger, 'repeat-interval') ? {} : { repeat_count: 0 }),
      trigger_type: trigger.name.toUpperCase(),
      description: textOf(trigger, 'description') ?? textOf(job, 'description'),
      job_class_name: textOf(job, 'job-class') ?? textOf(job, 'job-type'),
      data:
        job &&
        Object.fromEntries(
          data.map((one) => [textOf(one, 'key') ?? '', textOf(one, 'value') ?? '']),
        ),
    }
  })
}
