// Hash routing: `#/NAMESPACE/PAGE/ID?filter`, so that pages can be bookmarked and shared.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

export interface Route {
  readonly namespace: string
  readonly page: string
  /** The resource's id, or '' on a list page. */
  readonly id: string
  readonly query: Readonly<Record<string, string>>
}

const home: Route = { namespace: 'default', page: 'overview', id: '', query: {} }

export function parseRoute(hash: string): Route {
  const [where = '', search = ''] = hash.replace(/^#\//, '').split('?')
  const [namespace, page, id] = where.split('/').map(decodeSegment)
  return {
    namespace: namespace || home.namespace,
    page: page || home.page,
    id: id ?? '',
    query: Object.fromEntries(new URLSearchParams(search)),
  }
}

/** Decodes a URL segment. A malformed escape, such as a bare `%`, leaves the text as it is. */
function decodeSegment(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** The URL of a route. The namespace and the page default to those of `from`. */
export function linkTo(from: Route, to: Partial<Route>): string {
  const { namespace, page, id, query } = { ...from, id: '', query: {}, ...to }
  const fields = Object.entries(query).filter(([, value]) => value !== '')
  const search = fields.length === 0 ? '' : `?${new URLSearchParams(fields)}`
  const path = [namespace, page, ...(id === '' ? [] : [id])].map(encodeURIComponent).join('/')
  return `#/${path}${search}`
}

/**
 * Navigates, and has the page rendered before the next event handler runs. The browser's
 * `hashchange` comes too late for that: one tap can both apply a search field and press a button,
 * which would then act on the old filter.
 */
export function go(from: Route, to: Partial<Route>): void {
  location.hash = linkTo(from, to)
  dispatchEvent(new Event('navigated'))
}

export function useRoute(): Route {
  const [firstHash] = useState(location.hash)
  const [route, setRoute] = useState(() => parseRoute(firstHash))
  const leftAt = useRef(new Map<number, number>())
  useEffect(() => {
    const positions = leftAt.current
    // Restore the scroll position ourselves, because the browser would do it before the page is
    // rendered.
    history.scrollRestoration = 'manual'
    let here = entryNumber(positions.size)
    let followed = firstHash
    const follow = (): void => {
      if (location.hash === followed) return
      followed = location.hash
      positions.set(here, scrollY)
      here = entryNumber(positions.size)
      setRoute(parseRoute(location.hash))
    }
    addEventListener('hashchange', follow)
    addEventListener('navigated', follow)
    // The end of a sign-in may have restored the hash since the first render.
    follow()
    return () => {
      removeEventListener('hashchange', follow)
      removeEventListener('navigated', follow)
    }
  }, [])
  // Back restores the scroll position; any other navigation scrolls to the top.
  useLayoutEffect(() => scrollTo(0, leftAt.current.get(entryNumber(-1)) ?? 0), [route])
  return route
}

/**
 * Returns the number of the current history entry. An entry without one is assigned `next`, unless
 * `next` is negative.
 */
function entryNumber(next: number): number {
  const state = history.state as { readonly entry?: number } | null
  if (state?.entry !== undefined || next < 0) return state?.entry ?? -1
  history.replaceState({ entry: next }, '')
  return next
}
