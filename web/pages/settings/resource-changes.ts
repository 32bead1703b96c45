// Describes what applying a resource file changes, what it leaves alone, and what would stop it.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import { plainMessage } from '#web/api/plain-message'
import { pill } from '#web/controls/controls'
import { payloadText } from '#web/controls/form-input'
import type { Message } from '#web/messages'
import { formatEnum } from '#web/text/format'
import { plural } from '#web/text/wording'

type Change = Message<'ResourceChange'>

const namedMax = 10

const nameChange = ({ kind, resourceId }: Change): string =>
  `${formatEnum(kind, 'RESOURCE_KIND')} ${resourceId}`

export function renderChange(change: Change): ComponentChildren {
  const { fields = [], warnings = [], error } = change
  const action = formatEnum(change.action, 'CHANGE_ACTION')
  return h(
    'div',
    { class: 'resource-change' },
    h(
      'h3',
      null,
      pill(action, { create: 'good', delete: 'bad' }[action] ?? 'busy'),
      ` ${nameChange(change)}`,
    ),
    fields.length > 0 && h('ul', null, fields.map(renderFieldChange)),
    warnings.map((warning) => h('p', { class: 'warning' }, plainMessage(warning))),
    error && h('p', { class: 'trouble' }, plainMessage(error.message ?? '')),
  )
}

function renderFieldChange({
  path: field = '',
  oldValue,
  newValue,
}: Message<'FieldChange'>): ComponentChildren {
  // The server hides secrets, so the two values look the same if only a secret differs.
  if (oldValue === newValue) return h('li', null, `± ${field}: a secret changes, and is not shown`)
  const line = (sign: string, tone: string, json?: string): ComponentChildren =>
    json !== undefined &&
    h('li', { class: tone }, `${sign} ${field}: ${decodePayload(field, json)}`)
  return [line('−', 'bad', oldValue), line('+', 'good', newValue)]
}

/** Shows a payload as its text instead of base64. A new schedule's is part of its whole template. */
function decodePayload(field: string, json: string): string {
  if (field === 'task_template.payload')
    return payloadText(JSON.parse(json) as string) ?? `${json} (base64)`
  if (field !== 'task_template') return json
  const template = JSON.parse(json) as Message<'TaskTemplate'>
  return JSON.stringify({
    ...template,
    payload: template.payload && (payloadText(template.payload) ?? template.payload),
  })
}

/** Returns why queues that the file would delete cannot be deleted. A dry run does not check that. */
export async function findDeletionObstacles(
  namespace: string,
  changes: readonly Change[],
): Promise<string[]> {
  const deleted = changes.filter(
    ({ kind, action }) => kind === 'RESOURCE_KIND_QUEUE' && action === 'CHANGE_ACTION_DELETE',
  )
  const obstacles = deleted.map(async ({ resourceId = '' }) => {
    const at = path`/v1/namespaces/${namespace}/queues/${resourceId}/stats`
    const { stats = {} } = await get<'GetQueueStatsResponse'>(at)
    const { pendingCount, readyCount, inFlightCount, retryingCount, deadLetterCount } = stats
    if (!(pendingCount ?? readyCount ?? inFlightCount ?? retryingCount ?? deadLetterCount))
      return []
    const held = 'it has unfinished tasks or dead letters. Empty it first, or keep it in the file.'
    return [`Queue ${resourceId} cannot be deleted: ${held}`]
  })
  return (await Promise.all(obstacles)).flat()
}

/** Names an entry of a resource file, such as `{ queue: { queueId: 'mail' } }`, as "queue mail". */
function nameResource(resource: unknown): string[] {
  return Object.entries(resource as Record<string, Record<string, string> | null>).flatMap(
    ([kind, fields]) => {
      const id = fields?.[`${kind}Id`] ?? fields?.[`${kind}_id`]
      return id === undefined ? [] : [`${kind} ${id}`]
    },
  )
}

/** Names the stored resources that are neither in the file nor deleted. Returns '' if none are. */
export function describeLeftOut(
  stored: readonly unknown[],
  written: readonly unknown[],
  changes: readonly Change[],
): string {
  const covered = new Set([
    ...written.flatMap(nameResource),
    ...changes.map(nameChange),
    'queue default',
  ])
  const names = [...new Set(stored.flatMap(nameResource)).difference(covered)]
  if (names.length === 0) return ''
  const listed = names.slice(0, namedMax).join(', ') + (names.length > namedMax ? ', …' : '')
  return `The cluster keeps ${plural(names.length, 'resource')} that the file leaves out: ${listed}.`
}
