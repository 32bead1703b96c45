// Implements ExportResources. A page holds resources of one kind, and its token is `kind:` followed
// by the page token of that kind's List method.
//
// A queue is exported with the settings of its fairness keys. If they do not fit into one page, the
// queue is repeated on the following pages with the remaining keys, and the token begins with
// `queue.CURSOR:`.

import { type KeyMessage, recordKey } from '#engine/catalog/key-record'
import { labelsMatch, parseSelector } from '#engine/kernel/label-selector'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { apiCodec, type MessageOutputs } from '#proto'
import type { CallContext, ResourceContext } from '../request/context.ts'
import { checkPaging, messagesThatFit } from '../request/paging.ts'
import { refresh } from '../request/resource-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import type { ConfigApply } from './config-apply.ts'
import {
  type ConfigKind,
  configKinds,
  extractDefinition,
  labelsOf,
  type Message,
  getStringField,
} from './config-kinds.ts'
import { withoutSecrets } from './config-secrets.ts'
import { listConfiguredKeys, extractRuntimeState } from './config-states.ts'

type Context = ResourceContext & { readonly applier: ConfigApply }
type Request = MessageOutputs['ExportResourcesRequest']
type Exported = Message & { readonly keys?: readonly KeyMessage[] }

const kindsDefault = configKinds
  .filter(({ field }) => field !== 'namespace')
  .map(({ name }) => name)

export async function exportResources(
  context: Context,
  request: Request,
  call: CallContext,
): Promise<Output<'ExportResourcesResponse'>> {
  const { kinds, selector, afterKey, ...paging } = checkRequest(request)
  const [kind, following] = kinds
  // Skip the page of notification rules if there are none.
  if (following?.field === 'rule') await refresh(context, call)
  const isSkipped = following?.field === 'rule' && context.store.table.countOf('rule') === 0
  const nextKind = isSkipped ? undefined : following
  if (kind === undefined) return { resources: [], nextPageToken: '' }
  const isWanted = (message: Message): boolean =>
    (kind.field !== 'namespace' || message['namespace'] === paging.namespace) &&
    labelsMatch(selector, labelsOf(message))
  // An exported queue includes its keys, so a listed page may no longer fit into a response. Each
  // iteration then asks for fewer resources.
  for (;;) {
    const page = await context.applier.listPage(kind, paging, call)
    const found = page.found.filter(isWanted).flatMap((one) => toExported(context, kind, one))
    const resources = messagesThatFit('Resource', found, (one) => one)
    const [first] = resources
    const slice = first && sliceQueueKeys(first, afterKey)
    const fitting = slice?.cursor === undefined ? resources.length : 1
    if (fitting < found.length || (slice?.cursor !== undefined && paging.pageSize > 1)) {
      paging.pageSize = fitting
      continue
    }
    if (slice !== undefined) resources[0] = slice.resource
    if (slice?.cursor !== undefined) {
      return {
        resources: resources.map(toWire),
        nextPageToken: `${kind.field}.${slice.cursor}:${paging.pageToken}`,
      }
    }
    const after = page.next !== '' ? `${kind.field}:${page.next}` : nextKind && `${nextKind.field}:`
    return { resources: resources.map(toWire), nextPageToken: after ?? '' }
  }
}

/**
 * Definitions are untyped objects with the schema's field names. A round trip through the codec
 * turns them into typed messages.
 */
function toWire(resource: Message): Output<'Resource'> {
  const codec = apiCodec('Resource')
  return codec.decode(codec.encode(resource))
}

/**
 * Validates the request and parses its page token. The returned `kinds` begin with the kind of this
 * page.
 */
function checkRequest(request: Request) {
  const v = new Violations()
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const { pageSize, pageToken: token } = checkPaging(v, request)
  const selector = parseSelector(v, 'label_selector', request.labelSelector)
  const wanted = request.kinds.length === 0 ? kindsDefault : request.kinds
  for (const [position, name] of wanted.entries()) {
    if (configKinds.some((kind) => kind.name === name)) continue
    v.add(`kinds[${position}]`, `${name} can not be exported by this version`)
  }
  const kinds = configKinds.filter(({ name }) => wanted.includes(name))
  const [, field, cursor = '', pageToken = ''] = /^(\w+)(?:\.([\w-]+))?:(.*)$/s.exec(token) ?? []
  const first = token === '' ? 0 : kinds.findIndex((kind) => kind.field === field)
  if (first < 0) v.add('page_token', 'is not a token that this call gave out')
  v.check()
  const afterKey = Buffer.from(cursor, 'base64url').toString()
  return { kinds: kinds.slice(first), selector, afterKey, namespace, pageSize, pageToken }
}

/**
 * Returns the resource in its exported form. An implicit default resource is left out, unless it is
 * a queue whose keys have settings.
 */
function toExported(context: Context, kind: ConfigKind, message: Message): Exported[] {
  const isStored = getStringField(message, 'etag') !== ''
  const held = extractRuntimeState(kind, message)
  const definition = { ...withoutSecrets(extractDefinition(kind, message)), ...held }
  if (kind.field !== 'queue') return isStored ? [{ [kind.field]: definition }] : []
  const queue = {
    namespace: getStringField(message, 'namespace'),
    queueId: getStringField(message, 'queueId'),
  }
  const keys = listConfiguredKeys(context.store.table, queue, context.clock.wallMs())
  return isStored || keys.length > 0 ? [{ queue: definition, keys }] : []
}

/**
 * Returns the queue with as many of its keys after the cursor as fit, and a new cursor if keys
 * remain.
 */
function sliceQueueKeys(
  resource: Exported,
  afterKey: string,
): { resource: Exported; cursor?: string } {
  if (resource.keys === undefined) return { resource }
  const queueId = getStringField(resource['queue'] as Message, 'queueId')
  const nameOf = (key: string): string => recordKey({ namespace: '', queueId, key })
  // Ignore a cursor that belongs to another queue, which happens if that queue has been deleted.
  const isContinued = afterKey.startsWith(nameOf(''))
  const left = resource.keys.filter(({ key }) => !isContinued || nameOf(key) > afterKey)
  const keys = messagesThatFit('Key', left, (key) => key)
  if (keys.length === left.length) return { resource: { ...resource, keys } }
  const cursor = Buffer.from(nameOf(keys.at(-1)?.key ?? '')).toString('base64url')
  return { resource: { ...resource, keys }, cursor }
}
