// Derives the request id of a row, which is what keeps a file that is run again from creating its
// tasks twice.
//   TASKFILE-1. A row's request id depends only on its options and payload, not on its line or on
//       other rows. So a file can be run again after it was interrupted, corrected or sorted. A row
//       that replaces a task gets a new request id in each run, because going back to an earlier
//       file must not be mistaken for a repeated request.
//
// The id also ignores what a spreadsheet changes when it saves the file again: the order of the
// columns, the spelling of a date, and zeros at the end of a fraction. The id is a format: what it
// hashes must never change.

import { hash } from 'node:crypto'
import { optionColumns } from './columns.ts'
import { isObject, parseExactJson } from './rows.ts'

export type Values = Record<string, string | true | string[] | undefined>

export interface RowContent {
  /** The command's --request-id, or the id of this run for a row that replaces a task. */
  readonly salt: string | undefined
  readonly values: Readonly<Values>
  /** The row's own payload, or else a list with the hash of the payload that all rows share. */
  readonly payload: string | readonly [string]
}

export const sha256 = (content: string | Uint8Array): string => hash('sha256', content).slice(0, 32)

export function hashAsWritten({ salt, values, payload }: RowContent): string {
  // Hash only the options that are set, so that a later release with more options computes the same
  // request id.
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  return `row-${sha256(JSON.stringify([salt, given.sort(byName), payload]))}`
}

const mapKeys = optionColumns.filter(({ shape }) => shape === 'map').map(({ key }) => key)

/** The caller has already spelled out the time in `values`. */
export function hashByMeaning({ salt, values, payload }: RowContent): string {
  const sorted = { ...values }
  for (const key of mapKeys) {
    const pairs = values[key]
    if (Array.isArray(pairs)) sorted[key] = pairs.toSorted()
  }
  const normal = typeof payload === 'string' ? normalizePayload(payload) : payload
  return hashAsWritten({ salt, values: sorted, payload: normal })
}

/** Returns one text for all spellings of a JSON object or array. Other payloads are unchanged. */
export function normalizePayload(text: string): string {
  try {
    return /^\s*[{[]/.test(text) ? formatSorted(parseExactJson(text)) : text
  } catch {
    return text
  }
}

function formatSorted(value: unknown): string {
  if (JSON.isRawJSON(value)) return value.rawJSON.replace(/\.0+$|(\.\d*[1-9])0+$/, '$1')
  if (Array.isArray(value)) return `[${value.map(formatSorted).join()}]`
  if (!isObject(value)) return JSON.stringify(value)
  const members = Object.entries(value).sort(byName)
  return `{${members.map(([name, one]) => `${JSON.stringify(name)}:${formatSorted(one)}`).join()}}`
}

const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number =>
  a < b ? -1 : 1
