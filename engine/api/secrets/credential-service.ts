// Credentials as resources: what webhooks and connections prove themselves with.
// Owns: who may read what of them, partial updates over sealed material.  Does not: check kinds
// (credential-input.ts), seal (keyring.ts), use them (executor/).

import type { ResourceChange, ResourceRecord } from '#engine/catalog/resource-table'
import {
  type CredentialMessage,
  credentialOf,
  encodeCredential,
  recordsOf,
  shownCredential,
  withoutMaterial,
} from '#engine/catalog/secrets/secret-records'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { mergeMasked } from '../request/field-mask.ts'
import { checkPaging } from '../request/paging.ts'
import { change, checkEtag, etagOf, notFound, pageOf, refresh } from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { checkCredential, type CredentialKind, credentialKinds, endOf } from './credential-input.ts'
import {
  checkName,
  checkNamespaceExists,
  type SecretContext,
  type SecretName,
} from './secret-name.ts'

type Timestamp = CredentialMessage['createTime']

const changeable = ['description', 'allowed_hosts', ...credentialKinds] as const

export class CredentialService {
  private readonly context: SecretContext

  constructor(context: SecretContext) {
    this.context = context
  }

  async create(
    request: MessageOutputs['CreateCredentialRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const given = required(v, request.credential)
    const name = nameOf(v, given, 'credential.')
    checkCredential(v, given)
    v.check()
    await refresh(this.context, call)
    checkNamespaceExists(this.context, name.namespace)
    const value = this.encode(name, given)
    if (request.validateOnly) return { credential: withoutMaterial(given) }
    await change(this.context, { call, requestId, method: 'CreateCredential' }, () => [
      { kind: 'credential', key: name.key, expected: 'absent', value },
    ])
    return { credential: toWire(this.read(name)) }
  }

  async get(request: MessageOutputs['GetCredentialRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const name = nameOf(v, request)
    v.check()
    await refresh(this.context, call)
    return { credential: toWire(this.read(name)) }
  }

  async list(
    request: MessageOutputs['ListCredentialsRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    await refresh(this.context, call)
    const records = recordsOf(this.context.door.table, 'credential', namespace)
    const page = pageOf(records, paging, ({ key }) => key.slice(namespace.length + 1))
    return { credentials: page.items.map(toWire), nextPageToken: page.nextPageToken }
  }

  async update(
    request: MessageOutputs['UpdateCredentialRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const changes = required(v, request.credential)
    const name = nameOf(v, changes, 'credential.')
    v.check()
    const mask = request.updateMask?.paths ?? []
    const plan = (): ResourceChange[] => {
      const record = this.read(name)
      checkEtag(changes.etag, record.version, `credential ${name.key}`)
      const current = credentialOf(this.context.keyring, record)
      const merged = mergeMasked(v, { message: 'Credential', current, changes, mask, changeable })
      const credential = ofOneKind(merged, changes, mask)
      checkCredential(v, credential)
      v.check()
      const value = this.encode(name, credential)
      return [{ kind: 'credential', key: name.key, expected: record.version, value }]
    }
    if (request.validateOnly) {
      await refresh(this.context, call)
      plan()
    } else await change(this.context, { call, requestId, method: 'UpdateCredential' }, plan)
    return { credential: toWire(this.read(name)) }
  }

  async delete(
    request: MessageOutputs['DeleteCredentialRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const name = nameOf(v, request)
    v.check()
    await refresh(this.context, call)
    const found = (): ResourceRecord | undefined =>
      this.context.door.table.get('credential', name.key)
    if (found() === undefined && request.allowMissing) return {}
    await change(this.context, { call, requestId, method: 'DeleteCredential' }, () => {
      checkEtag(request.etag, found()?.version ?? 0, `credential ${name.key}`)
      return [{ kind: 'credential', key: name.key, expected: 'any', value: undefined }]
    })
    return {}
  }

  private encode({ namespace, id, key }: SecretName, given: CredentialMessage): Uint8Array {
    const kept = { ...given, etag: '', createTime: null, updateTime: null }
    const expireTime = toTimestamp(endOf(given)) as Timestamp
    const credential = { ...kept, namespace, credentialId: id, expireTime }
    return encodeCredential(this.context.keyring, key, credential)
  }

  private read(name: SecretName): ResourceRecord {
    const record = this.context.door.table.get('credential', name.key)
    if (record === undefined) throw notFound('credential', name.key)
    return record
  }
}

/** A kind that was named takes the place of the one before. */
function ofOneKind(
  merged: CredentialMessage,
  changes: CredentialMessage,
  mask: readonly string[],
): CredentialMessage {
  const isNamed = (kind: CredentialKind): boolean =>
    mask.length === 0 || mask.some((path) => path.split('.')[0] === kind)
  const given = credentialKinds.find((kind) => changes[kind] && isNamed(kind))
  if (given === undefined) return merged
  const { bearer: _1, basic: _2, oauth: _3, tls: _4, aws: _5, header: _6, ...rest } = merged
  return { ...rest, kind: given, [given]: merged[given] }
}

function required(v: Violations, credential: CredentialMessage | null): CredentialMessage {
  if (credential === null) v.add('credential', 'is required')
  v.check()
  return credential as CredentialMessage
}

function nameOf(
  v: Violations,
  named: { readonly namespace: string; readonly credentialId: string },
  path = '',
): SecretName {
  const { namespace, credentialId: id } = named
  return checkName(v, { namespace, id }, { path, field: 'credential_id' })
}

function toWire(record: ResourceRecord): CredentialMessage {
  return {
    ...shownCredential(record),
    etag: etagOf(record.version),
    createTime: toTimestamp(record.createdMs) as Timestamp,
    updateTime: toTimestamp(record.updatedMs) as Timestamp,
  }
}
