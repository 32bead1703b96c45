// Implements the methods of SecretService that manage credentials, with which webhooks and broker
// connections authenticate. Their secret parts are stored encrypted and are never returned.

import {
  type CredentialMessage,
  decryptCredentialRecord,
  encodeCredential,
  decodePublicCredential,
  withoutMaterial,
} from '#engine/catalog/secrets/secret-records'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Methods } from '../request/methods.ts'
import { refresh } from '../request/resource-calls.ts'
import {
  checkName,
  createResource,
  deleteResource,
  type EditableType,
  findRecord,
  getResource,
  listMethod,
  noRecordFields,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import {
  checkCredential,
  type CredentialKind,
  credentialKinds,
  expiryMsOf,
} from './credential-input.ts'
import type { SecretContext } from './reencrypt.ts'
import { createChannelUseCheck } from './secret-users.ts'

const credentials: EditableType<CredentialMessage, SecretContext> = {
  kind: 'credential',
  message: 'Credential',
  find: findRecord('credential', decodePublicCredential),
  toWire: (resource) => withoutMaterial(withRecordFields(resource)),
  decrypt: ({ keyring }, record) => decryptCredentialRecord(keyring, record),
  check: checkCredential,
  assertUnused: createChannelUseCheck('credential'),

  /** If an update sets another kind of credential, this removes the fields of the previous kind. */
  complete(merged, update) {
    if (update === undefined) return merged
    const changes = update.changes as CredentialMessage
    const isNamed = (kind: CredentialKind): boolean =>
      update.mask.length === 0 || update.mask.some((path) => path.split('.')[0] === kind)
    const given = credentialKinds.find((kind) => changes[kind] && isNamed(kind))
    if (given === undefined) return merged
    const { bearer: _1, basic: _2, oauth: _3, tls: _4, aws, header: _5, nats: _6, ...rest } = merged
    if (given === 'aws' && aws && changes.aws) {
      const before = (update.current as CredentialMessage).aws
      return { ...rest, kind: given, aws: withoutReplacedKey(aws, changes.aws, before) }
    }
    return { ...rest, kind: given, [given]: merged[given] }
  },

  encode({ namespace, key }, next, { keyring }) {
    const expireTime = toTimestamp(expiryMsOf(next))
    return encodeCredential(keyring, key, { ...next, ...noRecordFields, namespace, expireTime })
  },
}

type Aws = NonNullable<CredentialMessage['aws']>

/** Drops the remains of a key that an update replaces. The caller cannot see that they exist. */
function withoutReplacedKey(merged: Aws, changes: Aws, before: CredentialMessage['aws']): Aws {
  const { accessKeyId, secretAccessKey, sessionToken } = changes
  if (merged.nodeRole) return { ...merged, accessKeyId, secretAccessKey, sessionToken }
  return merged.accessKeyId === before?.accessKeyId ? merged : { ...merged, sessionToken }
}

export const credentialMethods: Methods<'SecretService', SecretContext> = {
  async CreateCredential(context, request, call) {
    // A deployment may create its credentials every time, and ignore that they exist. If one was
    // stored without hosts, it must still get that answer instead of a refusal.
    await refresh(context, call)
    const name = checkName(new Violations(), 'credential', request.credential ?? {})
    const stored = credentials.find(context, name)?.message
    const type: typeof credentials = {
      ...credentials,
      check: (v, next) => checkCredential(v, next, stored),
    }
    return { credential: (await createResource(type, context, request, call)).resource }
  },
  GetCredential: async (...args) => ({ credential: await getResource(credentials, ...args) }),
  ListCredentials: listMethod(credentials, 'credentials'),
  UpdateCredential: async (...args) => ({ credential: await updateResource(credentials, ...args) }),
  DeleteCredential: (...args) => deleteResource(credentials, ...args),
}
