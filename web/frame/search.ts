// The global search dialog (Ctrl-K). It finds saved views, pages and namespaces by name, and tasks,
// schedules and queues by id.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Dialog, icon, pill } from '../controls/controls.ts'
import { useDebounced, useEvent } from '../api/live.ts'
import { useNamespaces } from '../api/namespaces.ts'
import { go } from '../browser/route.ts'
import type { PageProps } from '../api/session.ts'
import { plural } from '../text/wording.ts'
import { listedPages } from './pages.ts'
import { savedViews } from './saved-views.ts'
import { searchNamespace, namespacesMax, type Result } from './search-results.ts'

export function Search(props: PageProps): ComponentChildren {
  const [isOpen, setOpen] = useState(false)
  useEvent(window, 'hashchange', () => setOpen(false))
  useEvent(document, 'keydown', (event?: Event) => {
    if (!(event instanceof KeyboardEvent) || event.key !== 'k') return
    if (!event.ctrlKey && !event.metaKey) return
    event.preventDefault()
    if (document.querySelector('dialog') === null) setOpen(true)
  })
  const look = { class: 'opens-search', 'aria-keyshortcuts': 'Control+K' }
  return [
    h(
      'button',
      { ...look, onClick: () => setOpen(true) },
      icon('search'),
      h('span', null, 'Search'),
      h('kbd', { 'aria-hidden': true }, navigator.userAgent.includes('Mac') ? '⌘K' : 'Ctrl K'),
    ),
    isOpen && h(SearchDialog, { ...props, close: () => setOpen(false) }),
  ]
}

function SearchDialog(props: PageProps & { readonly close: () => void }): ComponentChildren {
  const { route, close } = props
  const [text, setText] = useState('')
  const [marked, setMarked] = useState(0)
  const { results, status } = useResults(props, text.trim())
  const at = Math.min(marked, results.length - 1)
  const open = (result: Result | undefined): void => {
    if (result === undefined) return
    close()
    go(route, result.to)
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step === undefined && event.key !== 'Enter') return
    event.preventDefault()
    if (step === undefined) open(results[at])
    else setMarked((at + step + results.length) % Math.max(1, results.length))
  }
  useEffect(
    () => document.getElementById(`result-${at}`)?.scrollIntoView({ block: 'nearest' }),
    [at],
  )
  const options = results.map((result, i) =>
    h(
      'li',
      { id: `result-${i}`, role: 'option', 'aria-selected': i === at, onClick: () => open(result) },
      h('span', { class: 'name' }, result.name),
      pill(result.state ?? ''),
      h(
        'span',
        { class: 'note' },
        result.kind,
        result.state !== undefined && ` in ${result.to.namespace}`,
      ),
    ),
  )
  const field = h('input', {
    type: 'text',
    role: 'combobox',
    'aria-label': 'Search',
    'aria-controls': 'results',
    'aria-expanded': results.length > 0,
    'aria-activedescendant': results.length > 0 ? `result-${at}` : undefined,
    placeholder: 'The id of a task, schedule or queue, or a page',
    autoComplete: 'off',
    spellcheck: false,
    onInput: ({ currentTarget }) => {
      setText(currentTarget.value)
      setMarked(0)
    },
    onKeyDown,
  })
  const list = h(
    'ul',
    { id: 'results', role: 'listbox', 'aria-label': 'Results', hidden: at < 0 },
    options,
  )
  const footer = h(
    'footer',
    { role: 'none' },
    h('p', { class: 'note', role: 'status' }, status),
    h('button', { onClick: close }, 'Close'),
  )
  return h(Dialog, { title: 'Search', close }, h('div', { class: 'search' }, field, list), footer)
}

function useResults(props: PageProps, text: string): { results: Result[]; status: string } {
  const { route, session } = props
  const all = [...new Set([route.namespace, ...useNamespaces(session)])].filter((name) =>
    session.sees(name),
  )
  const searched = all.slice(0, namespacesMax)
  const wanted = useDebounced(text, 200)
  /**
   * The results, keyed by namespace and search text. A search that failed is stored as an Error.
   */
  const [found, setFound] = useState<Readonly<Record<string, readonly Result[] | Error>>>({})
  useEffect(() => {
    const stop = new AbortController()
    for (const namespace of wanted === '' ? [] : searched) {
      const keep = (answer: readonly Result[] | Error): void => {
        if (!stop.signal.aborted)
          setFound((before) => ({ ...before, [`${namespace} ${wanted}`]: answer }))
      }
      searchNamespace(namespace, wanted, stop.signal).then(keep, keep)
    }
    return () => stop.abort()
  }, [wanted, searched.join()])
  const has = (name: string): boolean => name.toLowerCase().includes(text.toLowerCase())
  const isExact = ({ name, to }: Result): boolean =>
    name === text || (text !== '' && to.id === text)
  const answers = text === '' ? [] : searched.map((namespace) => found[`${namespace} ${text}`])
  const results = [
    ...savedViews(route.namespace)
      .filter(({ name }) => has(name))
      .map((view) => ({ ...view, kind: 'saved view' })),
    ...listedPages(props)
      .filter(({ title }) => has(title))
      .map(({ title, page }) => ({ name: title, kind: 'page', to: { page } })),
    ...all
      .filter((name) => text !== '' && has(name))
      .map((name) => ({ name, kind: 'namespace', to: { namespace: name, page: 'overview' } })),
    ...answers.flatMap((answer) => (answer instanceof Error ? [] : (answer ?? []))),
  ].sort((a, b) => Number(isExact(b)) - Number(isExact(a)))
  const failure = answers.find((answer) => answer instanceof Error)
  const where =
    all.length > searched.length
      ? `the first ${searched.length} namespaces`
      : plural(all.length, 'namespace')
  if (text === '') return { results, status: '↑ ↓ to choose, Enter to open' }
  if (failure !== undefined)
    return { results, status: `Not all could be searched: ${failure.message}` }
  return {
    results,
    status: answers.includes(undefined)
      ? 'Searching …'
      : `${plural(results.length, 'result')} in ${where}`,
  }
}
