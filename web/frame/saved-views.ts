// Saved views are dashboard URLs that the user has named. They are stored in this browser. A page's
// filters are part of its URL, so any page can be saved.

import { type ComponentChildren, h } from 'preact'
import { icon } from '../controls/controls.ts'
import { FieldError, FormButton, type Values } from '../controls/form.ts'
import { firstPage } from '../controls/paged.ts'
import { setPreference, preference } from '../browser/preferences.ts'
import { linkTo, parseRoute, type Route } from '../browser/route.ts'
import { pageNamed } from './pages.ts'

const viewsMax = 20
const nameCharsMax = 60

/**
 * Loads the views as a map from URL to name. They are stored as a query string because, unlike
 * JSON, it can be parsed whatever the stored text is.
 */
const loadViews = (): URLSearchParams => new URLSearchParams(preference('views'))

export function savedViews(namespace: string): { readonly name: string; readonly to: Route }[] {
  return [...loadViews()]
    .map(([address, name]) => ({ name, to: parseRoute(address) }))
    .filter(({ to }) => to.namespace === namespace)
}

/**
 * Builds the canonical URL of a view. It points to the list's first page, and its filters are
 * sorted so that the order in which they were set does not matter.
 */
function buildViewUrl(route: Route): string {
  const fields = Object.entries({ ...route.query, ...firstPage })
  const query = Object.fromEntries(fields.sort(([a], [b]) => a.localeCompare(b)))
  return linkTo(route, { id: route.id, query })
}

export function SavedViews({ route }: { readonly route: Route }): ComponentChildren {
  const here = buildViewUrl(route)
  const items = savedViews(route.namespace).map(({ name, to }) => {
    const href = buildViewUrl(to)
    const removal = `Remove the view ${name}`
    return h(
      'li',
      { key: href },
      h(
        'a',
        { href, title: name, 'aria-current': href === here || undefined },
        icon('star'),
        h('span', null, name),
      ),
      h(
        'button',
        { class: 'symbol', 'aria-label': removal, title: removal, onClick: () => removeView(href) },
        icon('close'),
      ),
    )
  })
  const form = {
    title: 'Save this view',
    subject: here,
    button: 'Save',
    intro: 'The page and its filters get a link in the navigation of this browser.',
    fields: [{ name: 'name', label: 'Name', isRequired: true }],
    initial: { name: loadViews().get(here) ?? suggestedName(route) },
    // A form normally shows the schedctl command that does the same. This one has none, because
    // views are stored only in the browser.
    command: () => '',
    send: async (values: Values) => save(route, values['name']?.trim() ?? ''),
  }
  return h(
    'div',
    { class: 'views' },
    items.length > 0 && [h('p', { class: 'group' }, 'Saved views'), h('ul', null, items)],
    h(FormButton, { label: 'Save this view', isQuiet: true, form }),
  )
}

function suggestedName({ page, id, query }: Route): string {
  const filters = Object.entries(query).filter(
    ([name, value]) => !/^(page|rows?|view)$/.test(name) && value !== 'all',
  )
  const words = [id || pageNamed(page)?.title, ...filters.map(([, value]) => value)].filter(Boolean)
  return words.join(', ').slice(0, nameCharsMax)
}

function save(route: Route, name: string): string {
  const views = loadViews()
  const address = buildViewUrl(route)
  if (name.length > nameCharsMax)
    throw new FieldError('name', `Use at most ${nameCharsMax} characters.`)
  if (!views.has(address) && savedViews(route.namespace).length >= viewsMax) {
    throw new Error(`A namespace can have ${viewsMax} saved views. Remove one first.`)
  }
  views.set(address, name)
  setPreference('views', String(views))
  return 'View saved.'
}

function removeView(address: string): void {
  const views = loadViews()
  views.delete(address)
  setPreference('views', String(views))
  // Move the focus, because the button that has it is about to be removed.
  document.querySelector<HTMLElement>('.views > button')?.focus()
}
