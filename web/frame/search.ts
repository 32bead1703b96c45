// The global search dialog (Ctrl-K). It finds saved views, pages, namespaces and jobs by name, and
// tasks, schedules and queues by id.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Dialog, icon, pill } from '../controls/controls.ts'
import { useDebounced, useEvent, useLive } from '../api/live.ts'
import { useNamespaces } from '../api/namespaces.ts'
import { go } from '../browser/route.ts'
import type { PageProps } from '../api/session.ts'
import { plural } from '../text/wording.ts'
import { listedPages } from './pages.ts'
import { savedViews } from './saved-views.ts'
import {
  type Found,
  listJobs,
  searchNamespace,
  namespacesMax,
  type Result,
} from './search-results.ts'

const searching = 'Searching …'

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
  /** Whether Enter was pressed before there was a result to open. */
  const [isEarly, setEarly] = useState(false)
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
    if (step !== undefined) setMarked((at + step + results.length) % Math.max(1, results.length))
    else if (status === searching && at < 0) setEarly(true)
    else open(results[at])
  }
  // Wait for every namespace, because the exact match may be in the last answer.
  useEffect(() => {
    if (!isEarly || status === searching) return
    setEarly(false)
    open(results[0])
  }, [isEarly, status])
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
    placeholder: 'A task, schedule, queue, job or page',
    autoComplete: 'off',
    spellcheck: false,
    onInput: ({ currentTarget }) => {
      setText(currentTarget.value)
      setMarked(0)
      setEarly(false)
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
  const [found, setFound] = useState<Readonly<Record<string, Found | Error>>>({})
  useEffect(() => {
    const stop = new AbortController()
    for (const namespace of wanted === '' ? [] : searched) {
      const keep = (answer: Found | Error): void => {
        if (!stop.signal.aborted)
          setFound((before) => ({ ...before, [`${namespace} ${wanted}`]: answer }))
      }
      searchNamespace(namespace, wanted, stop.signal).then(keep, keep)
    }
    return () => stop.abort()
  }, [wanted, searched.join()])
  const needsJobs = text !== '' && session.mayCall('JobService/ListJobs', route.namespace)
  const jobs = useLive(`job names ${route.namespace} ${needsJobs}`, 60_000, async (signal) =>
    needsJobs ? await listJobs(route.namespace, signal) : [],
  )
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
    ...(jobs.value ?? []).filter(({ name }) => has(name)),
    ...answers.flatMap((answer) => (answer instanceof Error ? [] : (answer?.results ?? []))),
  ].sort((a, b) => Number(isExact(b)) - Number(isExact(a)))
  const failure = answers.find((answer) => answer instanceof Error) ?? jobs.error
  const where =
    all.length > searched.length
      ? `the first ${searched.length} namespaces`
      : plural(all.length, 'namespace')
  if (text === '') return { results, status: '↑ ↓ to choose, Enter to open' }
  if (failure !== undefined)
    return { results, status: `Not all could be searched: ${failure.message}` }
  if (answers.includes(undefined) || jobs.value === undefined) return { results, status: searching }
  const isCut = answers.some((answer) => !(answer instanceof Error) && answer?.isCut)
  if (isCut) return { results, status: `More match in ${where} than are shown` }
  return { results, status: `${plural(results.length, 'result')} in ${where}` }
}
