// Remembers the list from which a page was opened, so that the page can lead back to it with its
// filters, and on to the rows before and after. The list is kept as it was: a dead letter that has
// been retried still has its neighbours.

import { type ComponentChildren, h } from 'preact'
import { count } from './format.ts'
import { icon } from './icons.ts'
import { linkTo, parseRoute, type Route } from './route.ts'

export interface ListLink {
  readonly href: string
  readonly label: string
}

let trail:
  | { readonly list: ListLink; readonly opened: Route; readonly ids: readonly string[] }
  | undefined

/** Called as the user follows `href` from a list of `ids`. */
export function leaveTrail(href: string, ids: readonly string[]): void {
  // The title begins with the number of problems.
  const [label = ''] = document.title.replace(/^\(\S+\) /, '').split(' · ')
  trail = { list: { href: location.hash, label }, opened: parseRoute(href), ids }
}

/** `usual` is the way back from a page that was not opened from a list. */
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
