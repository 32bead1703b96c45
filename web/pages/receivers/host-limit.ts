// The form for a host's limits. The API replaces them all at once and has no etag for them, so the
// form starts from the stored limits, and reads them again before it saves.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { FieldError } from '#web/controls/field-error'
import type { Message } from '#web/messages'
import { assertUnchanged, EditByNameButton } from '#web/resources/edit'
import type { Editable } from '#web/resources/kind'
import { listAll } from '#web/resources/resource-list'
import {
  buildMessage,
  buildSettingOptions,
  codecs,
  findChangedSettings,
  type Setting,
  toFormValues,
  trimPasted,
} from '#web/resources/setting'
import { schedctl } from '#web/text/schedctl'

export type HostLimit = Message<'HostLimit'>

/** Formats a connection limit in the syntax of `schedctl target limit --connections`. */
export function connectionsText({ adaptive, maxPerNode }: Message<'ConnectionLimit'> = {}): string {
  return [adaptive && 'auto', maxPerNode].filter(Boolean).join(':')
}

function parseConnectionLimit(text: string): Message<'ConnectionLimit'> {
  if (text === 'auto') return { adaptive: true }
  const [, auto, max] = /^(auto:)?([1-9]\d{0,8})$/.exec(text) ?? []
  if (max !== undefined) return { adaptive: auto !== undefined, maxPerNode: Number(max) }
  throw new FieldError('connections', `"${text}" is no limit. Write it as 200, auto or auto:500.`)
}

const limit = { codec: codecs.limit, hint: 'no limit', isHalf: true }
const settings: readonly Setting[] = [
  { ...limit, name: 'limit.maxDispatchesPerSecond', label: 'Attempts per second', option: 'rate' },
  {
    ...limit,
    name: 'limit.maxConcurrentDispatches',
    label: 'Attempts at a time',
    option: 'concurrency',
  },
  {
    name: 'limit.maxBurstSize',
    label: 'Burst',
    option: 'burst',
    codec: codecs.number,
    hint: 'one second of attempts',
  },
  {
    name: 'connections',
    label: 'Connections per node',
    option: 'connections',
    codec: { show: connectionsText, read: parseConnectionLimit },
    hint: "the node's default; or 200, auto, auto:500",
  },
]

async function readHostLimit(namespace: string, host: string): Promise<HostLimit> {
  const all = await listAll<HostLimit>(path`/v1/namespaces/${namespace}/hostLimits`, 'hostLimits')
  return { ...all.find((one) => one.host === host), namespace, host }
}

export function makeHostEditable(
  resource: HostLimit,
  after: () => Promise<void>,
): Editable<HostLimit> {
  const { namespace = '', host = '' } = resource
  const of: Editable<HostLimit> = {
    name: `the limits of ${host}`,
    intro: 'Attempts count over all queues and nodes. An empty field removes its limit.',
    settings,
    resource,
    valuesOf: (one) => toFormValues(settings, one),
    reread: () => readHostLimit(namespace, host),
    async save(change, requestId) {
      const request = { ...buildMessage(settings, change.values), host, requestId }
      await assertUnchanged(of, change)
      await post(path`/v1/namespaces/${namespace}/hostLimits:set`, request)
      await after()
    },
    command({ values }) {
      const given = findChangedSettings(settings, {}, values)
      const options = given.length === 0 ? { clear: true } : buildSettingOptions(given, values)
      return schedctl('target limit', [host], { namespace, ...options })
    },
  }
  return of
}

/** Returns the name under which the server stores the limits of a URL or a broker. */
function parseHost(text: string): string {
  if (/^connection [^\s/]+$/.test(text)) return text
  const url = URL.parse(text)
  if (url !== null && /^https?:$/.test(url.protocol)) return url.origin
  const advice = 'Write a URL such as https://api.example.com, or "connection NAME" for a broker.'
  throw new FieldError('host', advice)
}

export function limitHostButton(namespace: string, after: () => Promise<void>): ComponentChildren {
  return h(EditByNameButton<HostLimit>, {
    label: 'Limit a host',
    field: { name: 'host', label: 'Host', hint: 'https://api.example.com', isRequired: true },
    find: async (text) =>
      makeHostEditable(await readHostLimit(namespace, parseHost(trimPasted(text))), after),
  })
}
