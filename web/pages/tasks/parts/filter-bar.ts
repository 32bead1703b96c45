// The search fields above a list of tasks. They suggest existing queues, schedules and targets.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get, path } from '#web/api/api'
import { icon, toolbar } from '#web/controls/controls'
import { useLive } from '#web/api/live'
import { firstPage, searchField } from '#web/controls/paged'
import { RangePicker } from '#web/controls/range'
import { go, linkTo, type Route } from '#web/browser/route'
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
  const fields = names.map((name) => searchField(route, name, labels[name], suggestions[name]))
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
  return toolbar(picker, unfold, ...fields, causeChip(route), parentChip(route))
}

function timeChoice(route: Route): ComponentChildren {
  const onChange = ({ currentTarget }: Event): void => {
    const by = (currentTarget as HTMLSelectElement).value
    go(route, { query: { ...route.query, ...firstPage, by } })
  }
  const options = Object.keys(timeFields).map((value) => h('option', { value }, capitalized(value)))
  const value = route.query['by'] ?? 'created'
  return h('select', { 'aria-label': 'Which time', value, onChange }, options)
}

/**
 * Shows the failure cause that the list is filtered by, as a removable chip. Links from the
 * failures page set this filter, which has no search field.
 */
function causeChip(route: Route): ComponentChildren {
  const { failure = '', status = '', cause = '' } = route.query
  if (failure + cause === '') return null
  const kind = failure && causeText(`FAILURE_KIND_${failure}`, Number(status))
  const text = cause === '' ? kind : `${kind || 'Expired'}, one group`
  return filterChip(route, text, { failure: '', status: '', kind: '', cause: '' })
}

function parentChip(route: Route): ComponentChildren {
  const { parent } = route.query
  return parent && filterChip(route, `Children of ${parent}`, { parent: '' })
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
