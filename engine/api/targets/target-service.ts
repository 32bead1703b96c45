// TargetService: disables and enables webhook targets, and sets the limits of hosts. Automatic
// disabling is in catalog/disabled-targets.ts; dispatch/limits enforces the limits.

import { hash } from 'node:crypto'
import {
  normalizeUrl,
  readTarget,
  targetCodec,
  targetKey,
  type TargetName,
} from '#engine/catalog/disabled-targets'
import type { ResourceKind } from '#engine/catalog/resource-table'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import { toHostScope } from '#engine/dispatch/scopes/limit-view'
import { joinKey } from '#machine'
import { apiCodec, apiLimits, type MessageName, type MessageOutputs, namePatterns } from '#proto'
import type { ResourceContext } from '../request/context.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import { checkRateLimit, checkText } from '../request/policy-input.ts'
import { commitChanges, refresh } from '../request/resource-calls.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { assertNamespace, findRecord, listMethod, type ResourceType } from '../service/crud.ts'

const hostLimitCodec = apiCodec('HostLimit')
const connectionPattern = /^connection [^\s/]+$/

const disabledTargets = createListOnlyType('disabledTarget', 'DisabledTarget')
const hostLimits = createListOnlyType('hostLimit', 'HostLimit')

export const targetMethods: Methods<'TargetService', ResourceContext> = {
  ListDisabledTargets: listMethod(disabledTargets, 'targets'),
  ListHostLimits: listMethod(hostLimits, 'hostLimits'),

  async DisableTarget(context, request, call) {
    const v = new Violations()
    checkText({ v, field: 'reason' }, request.reason, apiLimits.reasonCharsMax)
    const name = checkTarget(v, request)
    const key = targetKey(name)
    const { requestId, reason } = request
    await commitChanges(context, { call, requestId, method: 'DisableTarget' }, () => {
      assertNamespace(context, name.namespace)
      if (readTarget(context.store.table, key) !== undefined) return []
      const disableTime = toTimestamp(context.clock.wallMs())
      const value = targetCodec.encode({ ...name, reason, taskId: '', disableTime })
      return [{ kind: 'disabledTarget', key, expected: 'absent', value }]
    })
    return { target: readTarget(context.store.table, key) ?? null }
  },

  async EnableTarget(context, request, call) {
    const key = targetKey(checkTarget(new Violations(), request))
    await refresh(context, call)
    const target = readTarget(context.store.table, key) ?? null
    await commitChanges(
      context,
      { call, requestId: request.requestId, method: 'EnableTarget' },
      () => [{ kind: 'disabledTarget', key, expected: 'any', value: undefined }],
    )
    return { target }
  },

  async SetHostLimit(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const host = checkHost(v, request.host)
    const { limit, connections } = request
    checkRateLimit({ v, field: 'limit' }, limit)
    if (connections !== null) checkConnections(v, host, connections)
    v.check()
    const hostLimit = { namespace, host, limit, connections }
    const isCleared = limit === null && connections === null
    const key = toHostScope(joinKey(namespace, host))
    await commitChanges(context, { call, requestId, method: 'SetHostLimit' }, () => {
      assertNamespace(context, namespace)
      const version = context.store.table.get('hostLimit', key)?.version
      if (isCleared && version === undefined) return []
      const value = isCleared ? undefined : hostLimitCodec.encode(hostLimit)
      return [{ kind: 'hostLimit', key, expected: version ?? 'absent', value }]
    })
    return { hostLimit }
  },
}

function createListOnlyType<Name extends MessageName>(
  kind: ResourceKind,
  message: Name,
): ResourceType<MessageOutputs[Name]> {
  const find = findRecord(kind, ({ value }) => apiCodec(message).decode(value))
  return { kind, message, find, toWire: (one) => one.message, pageTokenOf }
}

/** The key of a disabled target ends with its URL, whose query viewers must not read. */
function pageTokenOf(key: string): string {
  return key.replace(/\?.*/s, (query) => `?${hash('sha256', query, 'base64url')}`)
}

function checkTarget(v: Violations, request: RequestOf<'EnableTarget'>): TargetName {
  checkRequestId(v, request.requestId)
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const { credential } = request
  if (URL.parse(request.url) === null) v.add('url', 'is not an absolute URL')
  if (credential !== '' && !namePatterns.resourceId.test(credential)) {
    v.add('credential', 'is not the name of a credential')
  }
  v.check()
  return { namespace, url: normalizeUrl(request.url), credential }
}

function checkConnections(
  v: Violations,
  host: string,
  { maxPerNode, adaptive }: MessageOutputs['ConnectionLimit'],
): void {
  const max = apiLimits.hostConnectionsMax
  if (connectionPattern.test(host)) {
    v.add('connections', 'is for webhooks: limit a broker by limit.max_concurrent_dispatches')
  }
  if (maxPerNode < (adaptive ? 0 : 1) || maxPerNode > max) {
    v.add('connections.max_per_node', `is ${maxPerNode}: give 1 to ${max}, or only adaptive`)
  }
}

/**
 * Validates a host and normalizes it to the name that its circuit breaker uses: a URL origin, or
 * `connection NAME` for a broker.
 */
function checkHost(v: Violations, host: string): string {
  if (host.length > apiLimits.urlCharsMax) v.add('host', 'is too long')
  if (connectionPattern.test(host)) return host
  const url = URL.parse(host)
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url.origin
  v.add('host', 'must be a URL such as https://api.example.com, or `connection NAME` for a broker')
  return ''
}
