// The card that lists a queue's concurrency keys with their backlogs, and lets the user limit or
// pause a key.

import { type ComponentChildren, h } from 'preact'
import { apiEvents, get, post } from '#web/api/api'
import { card, type Column, empty, loaded, pill, table } from '#web/controls/controls'
import type { Values } from '#web/controls/form'
import { count } from '#web/text/format'
import { useEvent } from '#web/api/live'
import type { Message } from '#web/messages'
import { searchField, usePages } from '#web/controls/paged'
import { assertUnchanged, EditButton, EditByNameButton } from '#web/resources/edit'
import { type Editable, pathOf } from '#web/resources/kind'
import { withDescription } from '#web/resources/resource-list'
import {
  findChangedSettings,
  codecs,
  buildMessage,
  buildSettingOptions,
  toFormValues,
} from '#web/resources/setting'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { pauseButton } from './queue-actions.ts'
import { type Queue, queueKind } from './queue-kind.ts'

type Key = Message<'Key'>

const number = { codec: codecs.number, isHalf: true }
const limitField = { ...number, codec: codecs.limit }
const settings = [
  {
    name: 'limit.maxDispatchesPerSecond',
    label: 'Starts per second',
    option: 'rate',
    ...limitField,
  },
  {
    name: 'limit.maxConcurrentDispatches',
    label: 'Tasks at a time',
    option: 'concurrency',
    ...limitField,
  },
  { name: 'limit.maxBurstSize', label: 'Largest burst', option: 'burst', ...number },
  { name: 'weight', label: 'Weight among keys', option: 'weight', hint: '1 to 100', ...number },
]

export function Keys(props: PageProps & { readonly queue: Queue }): ComponentChildren {
  const { route, session, queue } = props
  const at = `${pathOf(queueKind, queue)}/keys`
  const filter = { keyPrefix: route.query['key'] ?? '' }
  const paged = usePages<'ListKeysResponse', Key>(route, at, filter, ({ keys }) => keys)
  useEvent(apiEvents, 'changed', paged.reload)
  const mayChange = session.mayCall('QueueService/SetKeyLimit', route.namespace)
  const columns: Column<Key>[] = [
    { title: 'Key', isLong: true, cell: ({ key, pause }) => withDescription(key, pause?.reason) },
    { title: 'State', cell: renderState },
    { title: 'Pending', isNumber: true, cell: ({ pendingCount }) => count(pendingCount) },
    { title: 'Ready', isNumber: true, cell: ({ readyCount }) => count(readyCount) },
    { title: 'In flight', isNumber: true, cell: ({ inFlightCount }) => count(inFlightCount) },
    { title: 'Own limits', isLong: true, cell: limitText },
    ...(mayChange ? [{ title: '', isActions: true, cell: (key: Key) => buttons(queue, key) }] : []),
  ]
  const none =
    filter.keyPrefix === ''
      ? empty('No keys', 'Tasks with the same concurrency key share limits, and pause together.')
      : 'No matching keys.'
  const actions = [searchField(route, 'key', 'key begins with'), mayChange && newLimitButton(queue)]
  return card(
    { title: 'Concurrency keys', actions },
    loaded({ value: paged.items, error: paged.error }, (keys) =>
      table(keys, { keyOf: ({ key }) => key, none }, columns),
    ),
    paged.isIncomplete &&
      h('p', { class: 'note' }, 'There are too many tasks to count. The numbers may be higher.'),
    paged.pager,
  )
}

function renderState({ pause, throttledUntil }: Key): ComponentChildren {
  if (pause !== undefined) return pill('paused')
  return pill(throttledUntil === undefined ? 'active' : 'throttled')
}

function limitText({ limit = {}, weight }: Key): string {
  const { maxDispatchesPerSecond: rate, maxConcurrentDispatches: most } = limit
  const parts = [rate && `${rate}/s`, most && `${most} at a time`, weight && `weight ${weight}`]
  return parts.filter(Boolean).join(', ') || '–'
}

function buttons(queue: Queue, key: Key): ComponentChildren {
  const { namespace, queueId = '' } = queue
  const name = key.key ?? ''
  return [
    h(EditButton<Key>, { of: makeKeyEditable(queue, key), isQuiet: true }),
    pauseButton({
      name: `key ${name}`,
      at: `${pathOf(queueKind, queue)}/keys`,
      request: { key: name },
      isPaused: key.pause !== undefined,
      isQuiet: true,
      command: (verb, options) =>
        schedctl(`queue key ${verb}`, [queueId, name], { ...options, namespace }),
    }),
  ]
}

/** Sends all the form's values, because the call replaces all of a key's limits at once. */
function setLimit(queue: Queue, key: string, values: Values, requestId: string) {
  const request = { ...buildMessage(settings, values), key, requestId }
  return post(`${pathOf(queueKind, queue)}/keys:setLimit`, request)
}

function limitCommand({ namespace, queueId = '' }: Queue, key: string, values: Values): string {
  const given = findChangedSettings(settings, {}, values)
  const options = given.length === 0 ? { clear: true } : buildSettingOptions(given, values)
  return schedctl('queue key limit', [queueId, key], { ...options, namespace })
}

function makeKeyEditable(queue: Queue, resource: Key): Editable<Key> {
  const { key = '' } = resource
  const of: Editable<Key> = {
    name: `key ${key}`,
    intro: "These limits take the place of the queue's limits per key.",
    settings,
    resource,
    valuesOf: (one) => toFormValues(settings, one),
    async reread() {
      const at = `${pathOf(queueKind, queue)}/keys`
      const { keys = [] } = await get<'ListKeysResponse'>(at, { keyPrefix: key })
      return keys.find((one) => one.key === key) ?? { key }
    },
    async save(change, requestId) {
      await assertUnchanged(of, change)
      return await setLimit(queue, key, change.values, requestId)
    },
    command: ({ values }) => limitCommand(queue, key, values),
  }
  return of
}

/**
 * Renders a button that limits a key by name. This lets the user limit a key that has no tasks yet,
 * and is therefore not listed.
 */
function newLimitButton(queue: Queue): ComponentChildren {
  const find = async (key: string): Promise<Editable<Key>> =>
    makeKeyEditable(queue, await makeKeyEditable(queue, { key }).reread())
  const field = { name: 'key', label: 'Key', isRequired: true }
  return h(EditByNameButton<Key>, { label: 'Limit a key', field, find })
}
