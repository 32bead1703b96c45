// Remembers the list from which a detail page was opened (the trail). The page can then link back
// to the list with its filters, and to the previous and next rows. The rows are a snapshot, so
// these links still work after, for example, a dead letter has been retried and has left the list.

import { type ComponentChildren, h } from 'preact'
import { count } from '../text/format.ts'
import { icon } from './icons.ts'
import { linkTo, parseRoute, type Route } from '../browser/route.ts'

export interface ListLink {
  readonly href: string
  readonly label: string
}

let trail:
  | { readonly list: ListLink; readonly opened: Route; readonly ids: readonly string[] }
  | undefined

/** Records the current list and its row ids when the user follows the link `href` from it. */
export function recordTrail(href: string, ids: readonly string[]): void {
  // Take the list's name from the document's title, without the leading problem count.
  const [label = ''] = document.title.replace(/^\(\S+\) /, '').split(' · ')
  trail = { list: { href: location.hash, label }, opened: parseRoute(href), ids }
}

/**
 * Renders the back, previous and next links. `usual` is the back link to use if the page was not
 * opened from a list.
 */
export function trailBar(usual: ListLink): ComponentChildren {
  const here = parseRoute(location.hash)
  const isOnTrail = trail?.opened.namespace === here.namespace && trail.opened.page === here.page
  const ids = (isOnTrail && trail?.ids) || []
  const at = ids.indexOf(here.id)
  const { href, label } = (at >= 0 && trail?.list) || usual
  const step = (rel: string, text: string, id: string | undefined): ComponentChildren =>
    id === undefined
      ? h('a', { class: 'button quiet', role: 'link', 'aria-disabled': true }, text)
      : h('a', { class: 'button quiet', rel, href: linkTo(here, { id }) }, text)
  const steps = [
    h('span', { class: 'note' }, `${count(at + 1)} of ${count(ids.length)}`),
    step('prev', 'Previous', ids[at - 1]),
    step('next', 'Next', ids[at + 1]),
  ]
  return h(
    'div',
    { class: 'trail' },
    h('a', { class: 'back', href }, icon('back'), label),
    at >= 0 && ids.length > 1 && steps,
  )
}
