// AccessService: API keys, and what subjects of certificates may do.
// Owns: that nobody gives away, sees or changes more than it may do itself.  Does not: check calls
// (guard.ts).
//   ACCESS-3. A key is in the hands of who could give all that it may do; of what a subject may do,
//       each has in hand what he could give.

import type { RandomInt } from '#base/prng'
import type { ResourceChange, ResourceRecord } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { apiLimits, type MessageOutputs, namePatterns } from '#proto'
import { mergeMasked } from '../request/field-mask.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import {
  change,
  checkEtag,
  etagOf,
  notFound,
  pageOf,
  refresh,
  type ResourceContext,
} from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'
import {
  type ApiKeyMessage,
  decodeSubject,
  encodeKey,
  encodeSubject,
  hashOf,
} from './access-records.ts'
import { anonymous, type Caller, type Callers } from './callers.ts'
import { may } from './guard.ts'
import type { Grant, Role } from './roles.ts'

/** Of one key or subject. */
export const grantsMax = 100
const subjectForm = /^[\x21-\x7e]{1,256}$/
const changeable = ['description', 'grants', 'expire_time'] as const

type Timestamp = ApiKeyMessage['createTime']

export interface AccessContext extends ResourceContext {
  /** Undefined: everybody may do everything, and keys would mean nothing. */
  readonly callers: Callers | undefined
}

export function accessHandlers(context: AccessContext): Readonly<Record<string, Handler>> {
  const { callers } = context
  const getCaller: Handler = async (_, { caller = anonymous }) => ({
    actor: caller.actor,
    grants: caller.grants,
  })
  const paths = [
    ...['CreateApiKey', 'GetApiKey', 'ListApiKeys', 'UpdateApiKey', 'DeleteApiKey'],
    ...['SetSubjectGrants', 'ListSubjectGrants'],
  ]
  if (callers === undefined) {
    const refuse: Handler = () => Promise.reject(notConfigured())
    const all = paths.map((method) => [`AccessService/${method}`, refuse] as const)
    return { ...Object.fromEntries(all), 'AccessService/GetCaller': getCaller }
  }
  const service = new AccessService(context, callers)
  return {
    'AccessService/CreateApiKey': (request, call) => service.create(request, call),
    'AccessService/GetApiKey': (request, call) => service.get(request, call),
    'AccessService/ListApiKeys': (request, call) => service.list(request, call),
    'AccessService/UpdateApiKey': (request, call) => service.update(request, call),
    'AccessService/DeleteApiKey': (request, call) => service.delete(request, call),
    'AccessService/SetSubjectGrants': (request, call) => service.setGrants(request, call),
    'AccessService/ListSubjectGrants': (request, call) => service.listSubjects(request, call),
    'AccessService/GetCaller': getCaller,
  }
}

class AccessService {
  private readonly context: ResourceContext
  private readonly callers: Callers
  private readonly random: RandomInt

  constructor(context: ResourceContext, callers: Callers) {
    this.context = context
    this.callers = callers
    this.random = context.random
  }

  async create(request: MessageOutputs['CreateApiKeyRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const given = required(v, request.apiKey)
    if (given.apiKeyId !== '') v.add('api_key.api_key_id', 'is made by the server: leave it out')
    this.checkKey(v, given)
    v.check()
    const caller = callerOf(call)
    assertMayGive(caller, given.grants)
    const { actor } = caller
    const made = this.callers.make({ actor, requestId }, this.random)
    const shown = { ...definitionOnly(given), apiKeyId: made.id, createdBy: actor }
    const value = encodeKey({ shown, hash: hashOf(made.text), nonce: made.nonce })
    const write = { call, requestId, method: 'CreateApiKey' }
    const { repeated } = await change(this.context, write, () => [
      { kind: 'apiKey', key: made.id, expected: 'absent', value },
    ])
    const record = this.context.door.table.get('apiKey', made.id)
    if (record !== undefined) {
      const { nonce } = this.callers.stored(record)
      const { text } = repeated ? this.callers.make({ actor, requestId }, this.random, nonce) : made
      return { apiKey: this.toWire(record), key: text }
    }
    // Made by this request before, and deleted since.
    throw repeated ? notFound('apiKey', made.id) : new SchedulerError('INTERNAL', 'the key is gone')
  }

  async get(request: MessageOutputs['GetApiKeyRequest'], call: CallContext): Promise<object> {
    await refresh(this.context, call)
    return { apiKey: this.toWire(this.read(request.apiKeyId, call)) }
  }

  async list(request: MessageOutputs['ListApiKeysRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const paging = checkPaging(v, request)
    v.check()
    await refresh(this.context, call)
    const { namespace } = request
    const caller = callerOf(call)
    const keys = this.context.door.table.list('apiKey').filter((record) => {
      const { grants } = this.callers.stored(record).shown
      const isThere = namespace === '' || grants.some((grant) => grant.namespace === namespace)
      return isThere && mayGive(caller, grants)
    })
    const page = pageOf(keys, paging, ({ key }) => key)
    const apiKeys = page.items.map((record) => this.toWire(record))
    return { apiKeys, nextPageToken: page.nextPageToken }
  }

  async update(request: MessageOutputs['UpdateApiKeyRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const changes = required(v, request.apiKey)
    const mask = request.updateMask?.paths ?? []
    const id = changes.apiKeyId
    const plan = (): ResourceChange[] => {
      const record = this.read(id, call)
      checkEtag(changes.etag, record.version, `API key ${id}`)
      const stored = this.callers.stored(record)
      const current = stored.shown
      const merged = mergeMasked(v, { message: 'ApiKey', current, changes, mask, changeable })
      this.checkKey(v, merged)
      v.check()
      assertMayGive(callerOf(call), merged.grants)
      const value = encodeKey({ ...stored, shown: merged })
      return [{ kind: 'apiKey', key: id, expected: record.version, value }]
    }
    await change(this.context, { call, requestId, method: 'UpdateApiKey' }, plan)
    return { apiKey: this.toWire(this.read(id, call)) }
  }

  async delete(request: MessageOutputs['DeleteApiKeyRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    v.check()
    const { apiKeyId: id, allowMissing } = request
    const { table } = this.context.door
    await refresh(this.context, call)
    if (table.get('apiKey', id) === undefined && allowMissing) return {}
    await change(this.context, { call, requestId, method: 'DeleteApiKey' }, () => {
      this.read(id, call)
      const removed = (kind: 'apiKey' | 'apiKeyUse') =>
        ({ kind, key: id, expected: 'any', value: undefined }) as const
      const hasUse = table.get('apiKeyUse', id) !== undefined
      return hasUse ? [removed('apiKey'), removed('apiKeyUse')] : [removed('apiKey')]
    })
    return {}
  }

  async setGrants(
    request: MessageOutputs['SetSubjectGrantsRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { subject, grants } = request
    if (!subjectForm.test(subject)) v.add('subject', 'must be 1 to 256 visible ASCII characters')
    this.checkGrants(v, 'grants', grants)
    v.check()
    const caller = callerOf(call)
    if (grants.length > 0) assertMayGive(caller, grants)
    await change(this.context, { call, requestId, method: 'SetSubjectGrants' }, () => {
      const record = this.context.door.table.get('subject', subject)
      const before = record === undefined ? [] : grantsOf(record)
      // What others gave stays: a person may be in the teams of several admins.
      const all = [...before.filter((grant) => !mayGive(caller, [grant])), ...grants]
      if (all.length > grantsMax) v.add('grants', `are ${all.length} with those of other admins`)
      v.check()
      if (record === undefined && all.length === 0) return []
      const value = all.length === 0 ? undefined : encodeSubject({ subject, grants: all })
      return [{ kind: 'subject', key: subject, expected: record?.version ?? 'absent', value }]
    })
    return { grants }
  }

  async listSubjects(
    request: MessageOutputs['ListSubjectGrantsRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const paging = checkPaging(v, request)
    v.check()
    await refresh(this.context, call)
    const caller = callerOf(call)
    const all = this.context.door.table.list('subject').map(({ value }) => decodeSubject(value))
    const own = all.flatMap(({ subject, grants: given }) => {
      const grants = given.filter((grant) => mayGive(caller, [grant]))
      return grants.length === 0 ? [] : [{ subject, grants }]
    })
    const page = pageOf(own, paging, ({ subject }) => subject)
    return { subjects: page.items, nextPageToken: page.nextPageToken }
  }

  private checkKey(v: Violations, key: ApiKeyMessage): void {
    const { descriptionCharsMax } = apiLimits
    checkText({ v, field: 'api_key.description' }, key.description, descriptionCharsMax)
    this.checkGrants(v, 'api_key.grants', key.grants)
    if (key.grants.length === 0) v.add('api_key.grants', 'is required: say what it may do')
    const endMs = timestampMs(key.expireTime)
    if (endMs !== undefined && endMs <= this.context.clock.wallMs()) {
      v.add('api_key.expire_time', 'has passed already')
    }
  }

  private checkGrants(v: Violations, field: string, grants: readonly Grant[]): void {
    if (grants.length > grantsMax) v.add(field, `has more than ${grantsMax} entries`)
    for (const [at, { namespace, role }] of grants.entries()) {
      if (role === 'ROLE_UNSPECIFIED') v.add(`${field}[${at}].role`, 'is required')
      if (namespace === '') continue
      if (role === 'ROLE_OPERATOR') {
        v.add(`${field}[${at}].namespace`, 'has to be empty: operators have the whole cluster')
      }
      const isThere =
        namePatterns.namespace.test(namespace) &&
        this.context.view.namespace(namespace) !== undefined
      if (!isThere) v.add(`${field}[${at}].namespace`, `there is no namespace ${namespace}`)
    }
  }

  /** Throws if there is none, or none that is the caller's business (ACCESS-3). */
  private read(id: string, call: CallContext): ResourceRecord {
    const record = this.context.door.table.get('apiKey', id)
    const isTheirs =
      record !== undefined && mayGive(callerOf(call), this.callers.stored(record).shown.grants)
    if (isTheirs) return record
    throw notFound('apiKey', id)
  }

  private toWire(record: ResourceRecord): ApiKeyMessage {
    const usedMs = this.callers.usedMs(record.key)
    return {
      ...this.callers.stored(record).shown,
      etag: etagOf(record.version),
      createTime: toTimestamp(record.createdMs) as Timestamp,
      lastUsedTime: usedMs === 0 ? null : (toTimestamp(usedMs) as Timestamp),
    }
  }
}

function callerOf({ caller }: CallContext): Caller {
  if (caller !== undefined) return caller
  throw new SchedulerError('UNAUTHENTICATED', 'show an API key, or a client certificate')
}

/** ACCESS-3: an operator everything, an admin the roles up to its own in its namespaces. */
function mayGive(caller: Caller, grants: readonly Grant[]): boolean {
  if (may(caller, 'ROLE_OPERATOR', undefined)) return true
  const isOwn = ({ namespace, role }: Grant): boolean =>
    role !== 'ROLE_OPERATOR' && may(caller, 'ROLE_ADMIN', namespace === '' ? undefined : namespace)
  return grants.length > 0 && grants.every(isOwn)
}

function assertMayGive(caller: Caller, grants: readonly Grant[]): void {
  if (mayGive(caller, grants)) return
  const needed: Role = 'ROLE_ADMIN'
  throw new SchedulerError(
    'PERMISSION_DENIED',
    `${caller.actor} may give roles in namespaces that it is an admin of, but not operator`,
    { metadata: { role: needed.replace('ROLE_', '').toLowerCase() } },
  )
}

function grantsOf(record: ResourceRecord): readonly Grant[] {
  return decodeSubject(record.value).grants
}

function required(v: Violations, key: ApiKeyMessage | null): ApiKeyMessage {
  if (key === null) v.add('api_key', 'is required')
  v.check()
  return key as ApiKeyMessage
}

function definitionOnly(key: ApiKeyMessage): ApiKeyMessage {
  return { ...key, etag: '', createTime: null, lastUsedTime: null }
}

function notConfigured(): SchedulerError {
  return new SchedulerError(
    'NOT_CONFIGURED',
    'this cluster lets everybody do everything, and so has no keys: name a file in ' +
      'access.rootKeyFile of all nodes (docs/security.md)',
  )
}
