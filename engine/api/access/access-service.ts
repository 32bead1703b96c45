// Implements AccessService, which manages API keys and the grants of subjects. A grant is a role in
// a namespace, and a subject is a user named by a client certificate or a JWT.
//   ACCESS-3. A caller cannot escalate its privileges. It may see and change a key only if it could
//       grant all of the key's roles. Among a subject's grants, it may see and change only those
//       that it could give itself.

import type { ResourceRecord } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { apiLimits, namePatterns } from '#proto'
import type { CallContext, Caller, Grant, ResourceContext } from '../request/context.ts'
import { mergeMasked } from '../request/field-mask.ts'
import { type Handler, type Handlers, type Methods, serve } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import {
  commitChanges,
  checkEtag,
  etagOf,
  notFound,
  paginateMessages,
  refresh,
} from '../request/resource-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { required, runValidation } from '../service/checks.ts'
import { type ApiKeyMessage, encodeKey, hashKeyText, subjectCodec } from './access-records.ts'
import { anonymous, type Callers } from './callers.ts'
import { callerHasRole } from './guard.ts'

/** The maximum number of grants that one key or subject can have. */
export const grantsMax = 100
const subjectForm = /^[\x21-\x7e]{1,256}$/

interface AccessContext extends ResourceContext {
  readonly callers: Callers
}

/**
 * Builds the service's handlers. `callers` is undefined when access control is off. Keys would have
 * no effect then, so every method except GetCaller is refused.
 */
export function accessHandlers(context: ResourceContext, callers: Callers | undefined): Handlers {
  const refuse: Handler = () => Promise.reject(new SchedulerError('NOT_CONFIGURED', notConfigured))
  const refusals = Object.keys(methods).map((name) => [`AccessService/${name}`, refuse] as const)
  const served = callers && serve('AccessService', { ...context, callers }, methods)
  return {
    ...(served ?? Object.fromEntries(refusals)),
    ...serve('AccessService', context, {
      GetCaller: async (_context, _request, { caller = anonymous }) => caller,
    }),
  }
}

const methods: Methods<'AccessService', AccessContext> = {
  async CreateApiKey(context, request, call) {
    const { callers, random } = context
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const given = required(v, 'api_key', request.apiKey)
    if (given.apiKeyId !== '') v.add('api_key.api_key_id', 'is made by the server: leave it out')
    checkKey(context, v, given)
    v.check()
    const caller = requireCaller(call)
    assertMayGrant(caller, given.grants)
    const { actor } = caller
    const made = callers.deriveKey({ actor, requestId }, random)
    const derived = { etag: '', createTime: null, lastUsedTime: null }
    const shown = { ...given, ...derived, apiKeyId: made.id, createdBy: actor }
    const value = encodeKey({ shown, hash: hashKeyText(made.text), nonce: made.nonce })
    const { repeated } = await commitChanges(
      context,
      { call, requestId, method: 'CreateApiKey' },
      () => [{ kind: 'apiKey', key: made.id, expected: 'absent', value }],
    )
    const record = context.store.table.get('apiKey', made.id)
    if (record !== undefined) {
      const { nonce } = callers.decodeCached(record)
      const { text } = repeated ? callers.deriveKey({ actor, requestId }, random, nonce) : made
      return { apiKey: toWire(context, record), key: text }
    }
    // An earlier try of this request created the key, and it has been deleted since.
    throw repeated ? notFound('apiKey', made.id) : new SchedulerError('INTERNAL', 'the key is gone')
  },

  async GetApiKey(context, request, call) {
    await refresh(context, call)
    return { apiKey: toWire(context, readManageableKey(context, request.apiKeyId, call)) }
  },

  async ListApiKeys(context, request, call) {
    const paging = runValidation((v) => checkPaging(v, request))
    await refresh(context, call)
    const { namespace } = request
    const caller = requireCaller(call)
    const keys = context.store.table.list('apiKey').filter((record) => {
      const { grants } = context.callers.decodeCached(record).shown
      const isInScope = namespace === '' || grants.some((grant) => grant.namespace === namespace)
      return isInScope && mayGrant(caller, grants)
    })
    const page = paginateMessages(keys, paging, ({ key }) => key, {
      message: 'ApiKey',
      toWire: (record) => toWire(context, record),
    })
    return { apiKeys: page.items, nextPageToken: page.nextPageToken }
  },

  async UpdateApiKey(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const changes = required(v, 'api_key', request.apiKey)
    const mask = request.updateMask?.paths ?? []
    const id = changes.apiKeyId
    await commitChanges(context, { call, requestId, method: 'UpdateApiKey' }, () => {
      const record = readManageableKey(context, id, call)
      checkEtag(changes.etag, record.version, `API key ${id}`)
      const stored = context.callers.decodeCached(record)
      const current = stored.shown
      const merged = mergeMasked(v, { message: 'ApiKey', current, changes, mask })
      checkKey(context, v, merged)
      v.check()
      assertMayGrant(requireCaller(call), merged.grants)
      const value = encodeKey({ ...stored, shown: merged })
      return [{ kind: 'apiKey', key: id, expected: record.version, value }]
    })
    return { apiKey: toWire(context, readManageableKey(context, id, call)) }
  },

  async DeleteApiKey(context, request, call) {
    const requestId = runValidation((v) => checkRequestId(v, request.requestId))
    const { apiKeyId: id, allowMissing } = request
    await refresh(context, call)
    const { table } = context.store
    if (table.get('apiKey', id) === undefined && allowMissing) return {}
    await commitChanges(context, { call, requestId, method: 'DeleteApiKey' }, () => {
      readManageableKey(context, id, call)
      const removed = (kind: 'apiKey' | 'apiKeyUse') =>
        ({ kind, key: id, expected: 'any', value: undefined }) as const
      const hasUse = table.get('apiKeyUse', id) !== undefined
      return hasUse ? [removed('apiKey'), removed('apiKeyUse')] : [removed('apiKey')]
    })
    return {}
  },

  async SetSubjectGrants(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { subject, grants } = request
    if (!subjectForm.test(subject)) v.add('subject', 'must be 1 to 256 visible ASCII characters')
    checkGrants(context, v, 'grants', grants)
    v.check()
    const caller = requireCaller(call)
    if (grants.length > 0) assertMayGrant(caller, grants)
    await commitChanges(context, { call, requestId, method: 'SetSubjectGrants' }, () => {
      const record = context.store.table.get('subject', subject)
      const before = record === undefined ? [] : subjectCodec.decode(record.value).grants
      // Other admins' grants stay: a person may belong to several teams.
      const all = [...before.filter((grant) => !mayGrant(caller, [grant])), ...grants]
      if (all.length > grantsMax) v.add('grants', `are ${all.length} with those of other admins`)
      v.check()
      if (record === undefined && all.length === 0) return []
      const value = all.length === 0 ? undefined : subjectCodec.encode({ subject, grants: all })
      return [{ kind: 'subject', key: subject, expected: record?.version ?? 'absent', value }]
    })
    return { grants }
  },

  async ListSubjectGrants(context, request, call) {
    const paging = runValidation((v) => checkPaging(v, request))
    await refresh(context, call)
    const caller = requireCaller(call)
    const all = context.store.table.list('subject').map(({ value }) => subjectCodec.decode(value))
    const own = all.flatMap(({ subject, grants: given }) => {
      const grants = given.filter((grant) => mayGrant(caller, [grant]))
      return grants.length === 0 ? [] : [{ subject, grants }]
    })
    const page = paginateMessages(own, paging, ({ subject }) => subject, {
      message: 'SubjectGrants',
      toWire: (one) => one,
    })
    return { subjects: page.items, nextPageToken: page.nextPageToken }
  },
}

function checkKey(context: AccessContext, v: Violations, key: ApiKeyMessage): void {
  checkText({ v, field: 'api_key.description' }, key.description, apiLimits.descriptionCharsMax)
  checkGrants(context, v, 'api_key.grants', key.grants)
  if (key.grants.length === 0) v.add('api_key.grants', 'is required: give the key a role')
  const endMs = timestampMs(key.expireTime)
  if (endMs !== undefined && endMs <= context.clock.wallMs()) {
    v.add('api_key.expire_time', 'has passed already')
  }
}

function checkGrants({ view }: AccessContext, v: Violations, field: string, grants: Grant[]): void {
  if (grants.length > grantsMax) v.add(field, `has more than ${grantsMax} entries`)
  for (const [at, { namespace, role }] of grants.entries()) {
    if (role === 'ROLE_UNSPECIFIED') v.add(`${field}[${at}].role`, 'is required')
    if (namespace === '') continue
    if (role === 'ROLE_OPERATOR') {
      v.add(`${field}[${at}].namespace`, 'has to be empty: operators have the whole cluster')
    }
    const exists = namePatterns.namespace.test(namespace) && view.namespace(namespace) !== undefined
    if (!exists) v.add(`${field}[${at}].namespace`, `there is no namespace ${namespace}`)
  }
}

/**
 * Returns the record of an API key. A key that the caller may not manage is reported as missing, so
 * that the caller cannot learn that it exists (ACCESS-3).
 */
function readManageableKey(context: AccessContext, id: string, call: CallContext): ResourceRecord {
  const record = context.store.table.get('apiKey', id)
  const isTheirs =
    record !== undefined &&
    mayGrant(requireCaller(call), context.callers.decodeCached(record).shown.grants)
  if (isTheirs) return record
  throw notFound('apiKey', id)
}

function toWire(context: AccessContext, record: ResourceRecord): ApiKeyMessage {
  return {
    ...context.callers.decodeCached(record).shown,
    etag: etagOf(record.version),
    createTime: toTimestamp(record.createdMs),
    lastUsedTime: toTimestamp(context.callers.lastUsedMs(record.key)),
  }
}

function requireCaller({ caller }: CallContext): Caller {
  if (caller !== undefined) return caller
  throw new SchedulerError('UNAUTHENTICATED', 'send an API key or a client certificate')
}

/**
 * An operator may grant any role. An admin may grant any role except operator, in the namespaces
 * that it administers (ACCESS-3).
 */
function mayGrant(caller: Caller, grants: readonly Grant[]): boolean {
  if (callerHasRole(caller, 'ROLE_OPERATOR', undefined)) return true
  const isOwn = ({ namespace, role }: Grant): boolean =>
    role !== 'ROLE_OPERATOR' &&
    callerHasRole(caller, 'ROLE_ADMIN', namespace === '' ? undefined : namespace)
  return grants.length > 0 && grants.every(isOwn)
}

function assertMayGrant(caller: Caller, grants: readonly Grant[]): void {
  if (mayGrant(caller, grants)) return
  const rule = `${caller.actor} may give roles in namespaces that it is an admin of`
  throw new SchedulerError('PERMISSION_DENIED', `${rule}, but not operator`, {
    metadata: { role: 'admin' },
  })
}

const notConfigured =
  'access control is off, so this cluster has no API keys: to turn it on, name a file in ' +
  'access.rootKeyFile of all nodes (docs/operate/security.md)'
