// Limits of target hosts as the API shows them: set, taken away, listed.
// Owns: the checks, the names.  Does not: enforce them (engine/scheduler/limits does, as those of
// queues).

import { Violations } from '#engine/kernel/violations'
import { placeOfHost } from '#engine/scheduler/limits/limit-view'
import { apiCodec, apiLimits, type MessageOutputs } from '#proto'
import { checkRateLimit } from '../request/policy-input.ts'
import { change, notFound, type ResourceContext } from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { pageOfKind } from './target-pages.ts'

const codec = apiCodec('HostLimit')
const connectionPattern = /^connection [^\s/]+$/

export class HostLimits {
  private readonly context: ResourceContext

  constructor(context: ResourceContext) {
    this.context = context
  }

  async set(request: MessageOutputs['SetHostLimitRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const host = checkHost(v, request.host)
    const { limit } = request
    checkRateLimit({ v, field: 'limit' }, limit)
    v.check()
    const key = placeOfHost(`${namespace}/${host}`)
    await change(this.context, { call, requestId, method: 'SetHostLimit' }, () => {
      const { view, door } = this.context
      if (view.namespace(namespace) === undefined) throw notFound('namespace', namespace)
      const version = door.table.get('hostLimit', key)?.version
      if (limit === null && version === undefined) return []
      const value = limit === null ? undefined : codec.encode({ namespace, host, limit })
      return [{ kind: 'hostLimit', key, expected: version ?? 'absent', value }]
    })
    return { hostLimit: { namespace, host, limit } }
  }

  async list(request: MessageOutputs['ListHostLimitsRequest'], call: CallContext): Promise<object> {
    const decode = (value: Uint8Array) => codec.decode(value)
    const page = await pageOfKind(this.context, call, request, { kind: 'hostLimit', decode })
    return { hostLimits: page.items, nextPageToken: page.nextPageToken }
  }
}

/** As the gates name it: scheme, name and port of a URL, or a connection. */
function checkHost(v: Violations, host: string): string {
  if (host.length > apiLimits.urlCharsMax) v.add('host', 'is too long')
  if (connectionPattern.test(host)) return host
  const url = URL.parse(host)
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url.origin
  v.add('host', 'must be as https://api.example.com, or `connection` and the name of one')
  return ''
}

export function hostLimitHandlers(context: ResourceContext): Readonly<Record<string, Handler>> {
  const limits = new HostLimits(context)
  return {
    'TargetService/SetHostLimit': (request, call) => limits.set(request, call),
    'TargetService/ListHostLimits': (request, call) => limits.list(request, call),
  }
}
