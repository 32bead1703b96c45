// Disabled targets as the API shows them: listed, enabled, disabled by hand.
// Owns: the checks.  Does not: know what disables a target by itself (disabled-targets.ts).

import {
  type DisabledTargetMessage,
  plainUrl,
  readTarget,
  targetCodec,
  targetKey,
  type TargetName,
} from '#engine/catalog/disabled-targets'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import { apiLimits, type MessageOutputs, namePatterns } from '#proto'
import { checkText } from '../request/policy-input.ts'
import { change, notFound, refresh, type ResourceContext } from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { pageOfKind } from './target-pages.ts'

export class TargetService {
  private readonly context: ResourceContext

  constructor(context: ResourceContext) {
    this.context = context
  }

  async list(
    request: MessageOutputs['ListDisabledTargetsRequest'],
    call: CallContext,
  ): Promise<object> {
    const decode = (value: Uint8Array) => targetCodec.decode(value)
    const page = await pageOfKind(this.context, call, request, { kind: 'disabledTarget', decode })
    return { targets: page.items, nextPageToken: page.nextPageToken }
  }

  async disable(
    request: MessageOutputs['DisableTargetRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    checkText({ v, field: 'reason' }, request.reason, apiLimits.reasonCharsMax)
    const { name, requestId } = nameOf(v, request)
    const { table } = this.context.door
    const key = targetKey(name)
    await change(this.context, { call, requestId, method: 'DisableTarget' }, () => {
      if (this.context.view.namespace(name.namespace) === undefined) {
        throw notFound('namespace', name.namespace)
      }
      if (readTarget(table, key) !== undefined) return []
      const disableTime = toTimestamp(
        this.context.clock.wallMs(),
      ) as DisabledTargetMessage['disableTime']
      const target = { ...name, reason: request.reason, taskId: '', disableTime }
      const value = targetCodec.encode(target)
      return [{ kind: 'disabledTarget', key, expected: 'absent', value }]
    })
    return { target: readTarget(table, key) ?? null }
  }

  async enable(request: MessageOutputs['EnableTargetRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const { name, requestId } = nameOf(v, request)
    const { table } = this.context.door
    const key = targetKey(name)
    await refresh(this.context, call)
    const target = readTarget(table, key)
    await change(this.context, { call, requestId, method: 'EnableTarget' }, () => [
      { kind: 'disabledTarget', key, expected: 'any', value: undefined },
    ])
    return { target: target ?? null }
  }
}

function nameOf(
  v: Violations,
  request: TargetName & { readonly requestId: string },
): { readonly name: TargetName; readonly requestId: string } {
  const requestId = checkRequestId(v, request.requestId)
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const { credential } = request
  if (URL.parse(request.url) === null) v.add('url', 'is not an absolute URL')
  if (credential !== '' && !namePatterns.resourceId.test(credential)) {
    v.add('credential', 'is not the name of a credential')
  }
  v.check()
  return { name: { namespace, url: plainUrl(request.url), credential }, requestId }
}

export function targetHandlers(context: ResourceContext): Readonly<Record<string, Handler>> {
  const targets = new TargetService(context)
  return {
    'TargetService/ListDisabledTargets': (request, call) => targets.list(request, call),
    'TargetService/DisableTarget': (request, call) => targets.disable(request, call),
    'TargetService/EnableTarget': (request, call) => targets.enable(request, call),
  }
}
