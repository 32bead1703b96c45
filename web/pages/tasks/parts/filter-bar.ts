// The search fields above a list of tasks. They suggest existing queues, schedules and targets.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get, path } from '#web/api/api'
import { icon, toolbar } from '#web/controls/controls'
import { useLive } from '#web/api/live'
import { changeFilter, firstPage, searchField } from '#web/controls/paged'
import { RangePicker } from '#web/controls/range'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { capitalized } from '#web/text/wording'
import { timeFields } from './filter.ts'
import { causeText } from './words.ts'

const labels = {
  id: 'Id begins with',
  queue: 'Queue',
  schedule: 'Schedule',
  target: 'Host or handler',
  labels: 'Labels: team=mail',
  error: 'Error contains',
  signal: 'Waits for signal',
  payload: 'Payload contains',
  field: 'Payload field: user.id=7',
} as const

export type SearchName = keyof typeof labels
type Suggestions = Readonly<Partial<Record<SearchName, readonly string[]>>>

/** Adds the fields that search payloads, if the user may read those. */
export function withPayloadSearches(
  names: readonly SearchName[],
  { session, route }: PageProps,
): readonly SearchName[] {
  return session.may('EDITOR', route.namespace) ? [...names, 'payload', 'field'] : names
}

export function FilterBar(props: {
  readonly route: Route
  readonly names: readonly SearchName[]
  /** The time range to use if the URL does not specify one. */
  readonly range: string
  /**
   * The labels to suggest, as `key=value`. They are taken from the listed rows, because the API
   * cannot list the labels in use.
   */
  readonly seenLabels?: readonly string[]
  /** Lets the user choose whether the time range applies to the creation, due or end time. */
  readonly hasTimeChoice?: boolean
}): ComponentChildren {
  const { route, names, range, seenLabels = [] } = props
  const suggestions: Suggestions = { ...useSuggestions(route.namespace), labels: seenLabels }
  // A link from another page may bring a filter for which this one usually has no field.
  const linked = (Object.keys(labels) as SearchName[]).filter((name) => route.query[name])
  // A link names a host or handler together with its kind, which must not outlast it.
  const withoutKind = { ...route, query: { ...route.query, kind: '' } }
  const fields = [...new Set([...names, ...linked])].map((name) =>
    searchField(name === 'target' ? withoutKind : route, name, labels[name], suggestions[name]),
  )
  const [isUnfolded, setUnfolded] = useState(false)
  const unfold = h(
    'button',
    { class: 'unfolds', 'aria-expanded': isUnfolded, onClick: () => setUnfolded(!isUnfolded) },
    'Filters',
    icon('down'),
  )
  const picker = [
    props.hasTimeChoice && timeChoice(route),
    h(RangePicker, { route, fallback: range }),
  ]
  return toolbar(picker, unfold, ...fields, renderLinkedFilters(route))
}

function timeChoice(route: Route): ComponentChildren {
  const onChange = ({ currentTarget }: Event): void => {
    const by = (currentTarget as HTMLSelectElement).value
    changeFilter(route, { by })
  }
  const options = Object.keys(timeFields).map((value) => h('option', { value }, capitalized(value)))
  const value = route.query['by'] ?? 'created'
  return h('select', { 'aria-label': 'Which time', value, onChange }, options)
}

/** Shows the filters that only links can set, as removable chips. */
function renderLinkedFilters(route: Route): ComponentChildren {
  const { failure = '', status = '', cause = '', kind, parent } = route.query
  const name = failure + status && causeText(`FAILURE_KIND_${failure}`, Number(status))
  const text = cause === '' ? name : `${name || 'Expired'}, one group`
  return [
    text && filterChip(route, text, { failure: '', status: '', cause: '' }),
    kind && filterChip(route, `Kind of target: ${kind}`, { kind: '' }),
    parent && filterChip(route, `Children of ${parent}`, { parent: '' }),
  ]
}

function filterChip(route: Route, text: string, cleared: Route['query']): ComponentChildren {
  const query = { ...route.query, ...firstPage, ...cleared }
  const look = { class: 'button cause', 'aria-label': `Remove the filter: ${text}` }
  return h('a', { ...look, href: linkTo(route, { query }) }, text, icon('close'))
}

/** Fetches the names to suggest. Suggestions are only a convenience, so errors are ignored. */
export function useSuggestions(namespace: string): Suggestions {
  const at = path`/v1/namespaces/${namespace}`
  const { value } = useLive(`suggestions ${namespace}`, 60_000, async (signal) => {
    const query = { pageSize: '200' }
    const nothing = (): undefined => undefined
    const [queues, schedules, receivers] = await Promise.all([
      get<'ListQueuesResponse'>(`${at}/queues`, query, signal).catch(nothing),
      get<'ListSchedulesResponse'>(`${at}/schedules`, query, signal).catch(nothing),
      get<'ListReceiversResponse'>(`${at}/receivers`, query, signal).catch(nothing),
    ])
    return {
      queue: queues?.queues?.map(({ queueId = '' }) => queueId) ?? [],
      schedule: schedules?.schedules?.map(({ scheduleId = '' }) => scheduleId) ?? [],
      target: [...new Set(receivers?.receivers?.map(({ target = '' }) => target))],
    }
  })
  return value ?? { queue: [], schedule: [], target: [] }
}
