// Paged, searchable lists. One page is shown and polled at a time. The page and the search terms
// are part of the URL, so that Back returns to the previous page.

import { type ComponentChildren, h } from 'preact'
import type { MessageOutputs } from '#proto/messages'
import { type ApiError, get, type Query } from './api.ts'
import { errorAlert, loading } from './controls.ts'
import { count } from './format.ts'
import { useLive } from './live.ts'
import type { Message } from './messages.ts'
import { go, linkTo, type Route } from './route.ts'

interface Page {
  readonly nextPageToken?: string
}

export interface Paged<Item> {
  /** Undefined until the first response. */
  readonly items: readonly Item[] | undefined
  readonly error: ApiError | undefined
  readonly reload: () => Promise<void>
  /** The position and the page links; null if there is only one page. */
  readonly pager: ComponentChildren
}

const everyMs = 3_000
const pageSize = '100'
/** The server may return empty pages with a next token; up to this many are skipped per poll. */
const emptyMax = 10

/** Maps a page token to the URL of the page before it. */
const cameFrom = new Map<string, string>()

export function usePages<Name extends keyof MessageOutputs, Item>(
  route: Route,
  at: string,
  filter: Query,
  itemsOf: (page: Message<Name>) => readonly Item[] | undefined,
): Paged<Item> {
  const load = async (pageToken: string, signal: AbortSignal) => {
    const page = await get<Name>(at, { ...filter, pageSize, pageToken }, signal)
    return { items: itemsOf(page) ?? [], next: (page as Page).nextPageToken ?? '' }
  }
  const { query } = route
  const { page: token = '', row = '1' } = query
  const key = JSON.stringify([at, query])
  const { value, error, reload } = useLive(key, everyMs, async (signal) => {
    let page = await load(token, signal)
    for (let i = 0; i < emptyMax && page.items.length === 0 && page.next !== ''; i += 1) {
      page = await load(page.next, signal)
    }
    return page
  })
  const { items, next = '' } = value ?? {}
  if (token === '' && next === '') return { items, error, reload, pager: null }
  const first = Number(row) || 1
  const last = first + (items?.length ?? 0)
  const to = (page: string, at: number): string =>
    linkTo(route, { query: { ...query, page, row: page === '' ? '' : String(at) } })
  const here = to(token, first)
  const link = (
    text: string,
    href: string | undefined,
    onClick = (): unknown => null,
  ): ComponentChildren =>
    href === undefined ? null : h('a', { class: 'button', href, onClick }, text)
  const pager = h(
    'div',
    { class: 'pager', role: 'navigation', 'aria-label': 'Pages' },
    h('span', { class: 'note' }, last === first ? '' : `${count(first)} to ${count(last - 1)}`),
    token === '' ? null : link('First page', to('', 1)),
    link('Previous page', cameFrom.get(token)),
    next === '' ? null : link('Next page', to(next, last), () => cameFrom.set(next, here)),
  )
  return { items, error, reload, pager }
}

export function pagedCard<Item>(
  { items, error, pager }: Paged<Item>,
  render: (items: readonly Item[]) => ComponentChildren,
): ComponentChildren {
  if (items === undefined) return errorAlert(error) ?? loading()
  return [errorAlert(error), h('div', { class: 'card' }, render(items), pager)]
}

/** A changed filter starts again on the first page. */
export const firstPage = { page: '', row: '' } as const

export function searchField(route: Route, name: string, label: string): ComponentChildren {
  const { query } = route
  return h('input', {
    key: name,
    type: 'search',
    placeholder: label,
    'aria-label': label,
    value: query[name] ?? '',
    onChange: (event) =>
      go(route, { query: { ...query, ...firstPage, [name]: event.currentTarget.value.trim() } }),
  })
}
