// Paged, searchable lists. One page is shown and polled at a time. The page and the search terms
// are part of the URL, so that Back returns to the previous page.

import { type ComponentChildren, h } from 'preact'
import type { MessageOutputs } from '#proto/messages'
import { type ApiError, get, type Query } from '../api/api.ts'
import { errorAlert, loading } from './controls.ts'
import { count } from '../text/format.ts'
import { useLive } from '../api/live.ts'
import type { Message } from '../messages.ts'
import { go, linkTo, parseRoute, type Route } from '../browser/route.ts'
import { capitalized } from '../text/wording.ts'

interface Page {
  readonly nextPageToken?: string
  readonly incomplete?: boolean
  readonly scannedCount?: string
}

export interface Paged<Item> {
  /** Undefined until the first response. */
  readonly items: readonly Item[] | undefined
  readonly error: ApiError | undefined
  readonly reload: () => Promise<void>
  /** Whether the server stopped counting at a limit. */
  readonly isIncomplete?: boolean
  /** How far a search of payloads has come, if it stopped before it had filled the page. */
  readonly searchedCount?: number
  /** The position and the page links; null if there is only one page. */
  readonly pager: ComponentChildren
}

/** The page sizes that the user can choose, and how often a page of each size is polled. */
const sizes = [
  { rowCount: 100, everyMs: 3_000 },
  { rowCount: 1_000, everyMs: 10_000 },
  { rowCount: 5_000, everyMs: 30_000 },
] as const
/** The maximum number of rows that the API returns in one response. */
const requestRowsMax = 1_000
/**
 * Limits the requests that fill one page. Several may be needed, because the server can return
 * short or empty responses that still have a next page.
 */
const requestsPerPollMax = 11

/** A search of payloads reads every task, so it is repeated less often. */
const searchEveryMs = 60_000

/** Maps a page token to the URL of the page before it. */
const cameFrom = new Map<string, string>()

/**
 * The list's API path, optionally with its total length. If the length is known, fetching stops as
 * soon as that many items have been found.
 */
type Source = string | { readonly at: string; readonly totalCount: number }

export function usePages<Name extends keyof MessageOutputs, Item>(
  route: Route,
  source: Source,
  filter: Query,
  itemsOf: (page: Message<Name>) => readonly Item[] | undefined,
): Paged<Item> {
  const { query } = route
  const { at, totalCount } =
    typeof source === 'string' ? { at: source, totalCount: Infinity } : source
  const size = sizes.find(({ rowCount }) => String(rowCount) === query['rows']) ?? sizes[0]
  const key = JSON.stringify([at, route.namespace, route.id, query])
  const isSearch = Object.keys(filter).some((name) => name.startsWith('filter.payload.'))
  const everyMs = isSearch ? searchEveryMs : size.everyMs
  const { value, error, reload } = useLive(key, everyMs, async (signal) => {
    const items: Item[] = []
    let next = query['page'] ?? ''
    let isIncomplete = false
    let scannedCount = 0
    for (let i = 0; i < requestsPerPollMax; i += 1) {
      const leftCount = Math.min(totalCount, size.rowCount) - items.length
      if (leftCount <= 0) break
      const pageSize = String(Math.min(requestRowsMax, leftCount))
      const page = await get<Name>(at, { ...filter, pageSize, pageToken: next }, signal)
      items.push(...(itemsOf(page) ?? []))
      next = (page as Page).nextPageToken ?? ''
      isIncomplete ||= (page as Page).incomplete === true
      scannedCount += Number((page as Page).scannedCount ?? 0)
      if (next === '') break
    }
    const searchedCount = next !== '' && items.length < size.rowCount ? scannedCount : 0
    return { items, isIncomplete, searchedCount, next: items.length < totalCount ? next : '' }
  })
  const { items, next = '' } = value ?? {}
  const isOnlyPage = (query['page'] ?? '') === '' && next === ''
  return {
    items,
    error,
    reload,
    isIncomplete: value?.isIncomplete === true,
    searchedCount: value?.searchedCount ?? 0,
    pager: isOnlyPage ? null : renderPager(route, items?.length, next),
  }
}

function renderPager(route: Route, rowCount: number | undefined, next: string): ComponentChildren {
  const { id, query } = route
  const { page: token = '', row = '1', rows = '100' } = query
  const first = Number(row) || 1
  const last = first + (rowCount ?? 0)
  const to = (page: string, at: number): string =>
    linkTo(route, { id, query: { ...query, page, row: page === '' ? '' : String(at) } })
  const here = to(token, first)
  const link = (
    text: string,
    href: string | undefined,
    onClick = (): unknown => null,
  ): ComponentChildren =>
    href === undefined ? null : h('a', { class: 'button', href, onClick }, text)
  const resize = (event: Event): void =>
    go(route, { id, query: { ...query, rows: (event.currentTarget as HTMLSelectElement).value } })
  const choices = sizes.map((size) =>
    h('option', { value: String(size.rowCount) }, `${count(size.rowCount)} rows`),
  )
  return h(
    'div',
    { class: 'pager', role: 'navigation', 'aria-label': 'Pages' },
    h('span', { class: 'note' }, last === first ? '' : `${count(first)} to ${count(last - 1)}`),
    h('select', { 'aria-label': 'Rows a page', value: rows, onChange: resize }, choices),
    token === '' ? null : link('First page', to('', 1)),
    link('Previous page', cameFrom.get(token)),
    next === '' ? null : link('Next page', to(next, last), () => cameFrom.set(next, here)),
  )
}

export function pagedCard<Item>(
  { items, error, pager, searchedCount = 0 }: Paged<Item>,
  render: (items: readonly Item[]) => ComponentChildren,
): ComponentChildren {
  if (items === undefined) return errorAlert(error) ?? loading()
  const progress = `About ${count(searchedCount)} tasks were searched. "Next page" searches on.`
  return [
    errorAlert(error),
    searchedCount > 0 && h('p', { class: 'note', role: 'status' }, progress),
    h('div', { class: 'card' }, render(items), pager),
  ]
}

/** Merge this into the query when a filter changes, to return to the first page. */
export const firstPage = { page: '', row: '' } as const

/** Changes some of the URL's parameters, and returns to the list's first page. */
export function changeFilter(route: Route, changes: Route['query']): void {
  go(route, { id: route.id, query: { ...route.query, ...firstPage, ...changes } })
}

/**
 * Makes a press on a button or link apply the search field that is being typed in, so that the
 * press acts on what the page shows. The field applies its text when it loses the focus. Safari
 * leaves the focus in the field, and other browsers move it at `mousedown`, after which the new
 * list could shift the button from under the pointer. So we move it, at the start of the click.
 */
export function applySearchBeforeClicks(): void {
  const findPressed = ({ target }: Event): HTMLElement | null =>
    document.activeElement?.matches('.search-field > input')
      ? (target as Element).closest('a, button, summary')
      : null
  addEventListener('mousedown', (event) => findPressed(event) && event.preventDefault(), true)
  addEventListener('click', (event) => findPressed(event)?.focus(), true)
}

export function searchField(
  route: Route,
  name: string,
  label: string,
  suggestions?: readonly string[],
): ComponentChildren {
  const { query } = route
  const list = suggestions && `suggested-${name}`
  const apply = ({ currentTarget }: Event): void => {
    const text = (currentTarget as HTMLInputElement).value.trim()
    // The field also loses the focus when the Back button removes it from the page.
    const isLeft = parseRoute(location.hash).page !== route.page
    if (text !== (query[name] ?? '') && !isLeft) changeFilter(route, { [name]: text })
  }
  const input = h('input', {
    // The input is uncontrolled, so that a poll does not overwrite what the user is typing.
    ref: (element: HTMLInputElement | null) => showQuery(element, query[name] ?? ''),
    type: 'search',
    list,
    placeholder: capitalized(label),
    'aria-label': label,
    onChange: apply,
    // There is no `change` if the field's own button clears it, or if its old text is typed again.
    onInput: (event) => event.currentTarget.value || apply(event),
    onBlur: apply,
  })
  // Remove any example from the end of the label, as in "Actor: key/deploy".
  const shortLabel = capitalized(label.replace(/[:,].*/, ''))
  return h(
    'span',
    { key: name, class: 'search-field', 'data-label': shortLabel },
    input,
    suggestions &&
      h(
        'datalist',
        { id: list },
        suggestions.map((value) => h('option', { value })),
      ),
  )
}

function showQuery(input: HTMLInputElement | null, text: string): void {
  if (input === null || input.dataset['query'] === text) return
  input.dataset['query'] = text
  input.value = text
}
