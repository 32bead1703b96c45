// Pages of a list with a time range such as "the last hour". That range moves, but a page token is
// valid only with the filter that it was made for, so later pages keep the bounds of the first.

import type { MessageOutputs } from '#proto/messages'
import type { Query } from '#web/api/api'
import type { Message } from '#web/messages'
import { firstPage, type Paged, usePages } from '#web/controls/paged'
import type { Bounds, Range } from '#web/controls/range'
import type { Route } from '#web/browser/route'

const tokensMax = 1_000
const boundsByToken = new Map<string, Bounds>()

export function useRangedPages<Name extends keyof MessageOutputs, Item>(
  route: Route,
  list: { readonly at: string; readonly range: Range; readonly queryOf: (of: Bounds) => Query },
  itemsOf: (page: Message<Name>) => readonly Item[] | undefined,
): Paged<Item> {
  const { at, range, queryOf } = list
  const kept = boundsByToken.get(route.query['page'] ?? '')
  const bounds = kept ?? range.bounds()
  const isMoving = bounds.since !== '' && !range.name.includes('..')
  // After a browser reload the bounds that belong to the token are lost, so return to the first
  // page.
  const query = isMoving && kept === undefined ? { ...route.query, ...firstPage } : route.query
  return usePages<Name, Item>({ ...route, query }, at, queryOf(bounds), (page) => {
    const { nextPageToken = '' } = page as { readonly nextPageToken?: string }
    if (isMoving && nextPageToken !== '') boundsByToken.set(nextPageToken, bounds)
    if (boundsByToken.size > tokensMax) boundsByToken.delete([...boundsByToken.keys()][0] ?? '')
    return itemsOf(page)
  })
}
