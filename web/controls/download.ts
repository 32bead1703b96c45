// Lets the user download a text, or all pages of a list as CSV.

import { type ComponentChildren, h } from 'preact'
import type { MessageOutputs } from '#proto/messages'
import { Action } from './action.ts'
import { get, type Query } from '../api/api.ts'
import { type CsvColumns, formatCsv } from '../text/csv.ts'
import type { Message } from '../messages.ts'
import { warn } from '../elements/notices.ts'
import { plural } from '../text/wording.ts'

const rowsMax = 10_000
/**
 * Limits the requests of one download. The row limit is not enough, because the server may return
 * short or empty pages that still have a next page.
 */
const requestsMax = 100

export function download(name: string, text: string, type = 'text/plain'): undefined {
  const href = URL.createObjectURL(new Blob([text], { type }))
  Object.assign(document.createElement('a'), { href, download: name }).click()
  URL.revokeObjectURL(href)
}

interface List<Name extends keyof MessageOutputs, Item> {
  /** The file's name, without `.csv`. */
  readonly name: string
  readonly at: string
  readonly query: Query
  readonly itemsOf: (page: Message<Name>) => readonly Item[] | undefined
  readonly columns: CsvColumns<Item>
}

export function downloadButton<Name extends keyof MessageOutputs, Item>(
  list: List<Name, Item>,
): ComponentChildren {
  const act = async (): Promise<string> => {
    const rows: Item[] = []
    let pageToken = ''
    for (let left = requestsMax; left > 0 && rows.length < rowsMax; left -= 1) {
      const pageSize = String(Math.min(1_000, rowsMax - rows.length))
      const page = await get<Name>(list.at, { ...list.query, pageSize, pageToken })
      rows.push(...(list.itemsOf(page) ?? []))
      pageToken = (page as { readonly nextPageToken?: string }).nextPageToken ?? ''
      if (pageToken === '') break
    }
    download(`${list.name}.csv`, formatCsv(rows, list.columns), 'text/csv')
    if (pageToken !== '')
      warn(['The file is not the whole list. Narrow the filter, or use schedctl.'])
    return `Downloaded ${plural(rows.length, 'row')}.`
  }
  return h(Action, { label: 'Download', name: 'Download as CSV', act, command: '' })
}
