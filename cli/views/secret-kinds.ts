// Table columns and detail views of secrets and credentials. They never show secret material.

import { listChoosableParts } from '#proto/fields'
import { listClosingDetails, buildViewNames } from './standard-view.ts'
import { text } from './task-kinds.ts'
import type { Json, MessageKind } from '../output/output.ts'

const algorithmOf = (secret: Json): string =>
  text(secret['algorithm']).replace('SIGNING_ALGORITHM_', '')

export const secretKind: MessageKind = {
  ...buildViewNames('WebhookSecret'),
  columns: [
    { header: 'SECRET', cell: (secret) => text(secret['secretId']) },
    { header: 'ALGORITHM', cell: algorithmOf },
    { header: 'FINGERPRINT', cell: (secret) => text(secret['fingerprint']) },
    { header: 'CREATED', cell: (secret, show) => show.time(secret['createTime']) },
    { header: 'OLD ENDS', cell: (secret, show) => show.time(secret['previousExpireTime']) },
  ],
  details: (secret, show) => [
    ['secret', text(secret['secretId'])],
    ['namespace', text(secret['namespace'])],
    ['algorithm', algorithmOf(secret)],
    ['fingerprint', text(secret['fingerprint'])],
    ['public key', text(secret['publicKey'])],
    ['created', show.time(secret['createTime'])],
    ['old fingerprint', text(secret['previousFingerprint'])],
    ['old ends', show.time(secret['previousExpireTime'])],
  ],
}

export const credentialKinds = listChoosableParts('Credential').map(([name]) => name)

const kindOf = (credential: Json): string => credentialKinds.find((kind) => credential[kind]) ?? ''

const hostsOf = (credential: Json): string => {
  const hosts = credential['allowedHosts']
  return Array.isArray(hosts) ? hosts.join(', ') : ''
}

const listRoleDetails = (aws: Json): [string, string][] => [
  ["node's role", aws['nodeRole'] === true ? 'yes' : ''],
  ['assumed role', text(aws['roleArn'])],
  ['external id', text(aws['externalId'])],
]

export const credentialKind: MessageKind = {
  ...buildViewNames('Credential'),
  columns: [
    { header: 'CREDENTIAL', cell: (item) => text(item['credentialId']) },
    { header: 'KIND', cell: kindOf },
    { header: 'HOSTS', cell: hostsOf },
    { header: 'CHANGED', cell: (item, show) => show.time(item['updateTime']) },
    { header: 'DESCRIPTION', cell: (item) => text(item['description']) },
  ],
  details: (item, show) => [
    ['credential', text(item['credentialId'])],
    ['namespace', text(item['namespace'])],
    ['kind', kindOf(item)],
    ...listRoleDetails((item['aws'] ?? {}) as Json),
    ['description', text(item['description'])],
    ['allowed hosts', hostsOf(item)],
    ['certificate ends', show.time(item['expireTime'])],
    ...listClosingDetails('Credential', item, show),
  ],
}
