// The credentials with which webhooks and broker connections authenticate.

import { when } from '../controls.ts'
import type { Values } from '../form.ts'
import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import type { Listing } from '../resources/resource-list.ts'
import { changedOf, codecs, fromFile, ofKind, optionsOf } from '../resources/setting.ts'
import { secretSetting, type Setting } from '../resources/setting.ts'
import type { CommandOptions } from '../schedctl.ts'
import { usersText } from './users.ts'

type Credential = Message<'Credential'>

const kinds = [
  ['bearer', 'Bearer token'],
  ['basic', 'User and password'],
  ['header', 'Header'],
  ['oauth', 'OAuth 2 client'],
  ['tls', 'TLS client certificate'],
  ['aws', 'AWS access key'],
] as const

const kindOf = (one: Credential) => kinds.find(([name]) => one[name] !== undefined) ?? kinds[0]
const needed = (name: string, label: string, option: string): Setting => ({
  name,
  label,
  option,
  isRequired: true,
})
const pem = (file: string) => ({ isLong: true, codec: fromFile(file) })

const material: readonly Setting[] = [
  ...ofKind('bearer', [secretSetting('token', 'Token', 'token.txt')]),
  ...ofKind('basic', [
    needed('username', 'User', 'basic'),
    secretSetting('password', 'Password', 'password.txt'),
  ]),
  ...ofKind('header', [
    needed('name', 'Header', 'header'),
    secretSetting('value', 'Value', 'value.txt'),
  ]),
  ...ofKind('oauth', [
    needed('tokenUrl', 'Token URL', 'token-url'),
    needed('clientId', 'Client id', 'oauth'),
    secretSetting('clientSecret', 'Client secret', 'secret.txt'),
    { name: 'scopes', label: 'Scopes', option: 'scope', codec: codecs.list, isHalf: true },
    { name: 'audience', label: 'Audience', option: 'audience', isHalf: true },
  ]),
  ...ofKind('tls', [
    { ...needed('certificatePem', 'Certificate (PEM)', 'tls'), ...pem('certificate.pem') },
    { ...secretSetting('privateKeyPem', 'Private key (PEM)', 'key.pem'), isLong: true },
    {
      name: 'caPem',
      label: 'CA to trust (PEM)',
      option: 'ca',
      hint: "the system's",
      ...pem('ca.pem'),
    },
  ]),
  ...ofKind('aws', [
    needed('accessKeyId', 'Access key id', 'aws'),
    secretSetting('secretAccessKey', 'Secret access key', 'secret.txt'),
    needed('region', 'Region', 'region'),
  ]),
]

/** schedctl replaces the material as a whole, so it needs the unchanged parts too. */
function options(changed: readonly Setting[], values: Values): CommandOptions {
  const others = optionsOf(
    changed.filter((one) => one.isFor === undefined),
    values,
  )
  if (changed.every(({ name, isFor }) => isFor === undefined && name !== 'kind')) return others
  const secrets = material.filter(({ type }) => type === 'password')
  const whole = { ...values, ...Object.fromEntries(secrets.map(({ name }) => [name, 'any'])) }
  const bearer = values['kind'] === 'bearer'
  return { bearer, ...optionsOf(changedOf(material, {}, whole), whole), ...others }
}

const kind: Kind<Credential> = {
  noun: 'credential',
  command: 'credential',
  field: 'credential',
  idField: 'credentialId',
  collection: 'credentials',
  changedBy: 'SecretService/UpdateCredential',
  options,
  virtualValues: (one) => ({ kind: kindOf(one)[0] }),
  settings: [
    { name: 'kind', label: 'Kind', choices: kinds, isVirtual: true, isFixed: true },
    ...material,
    {
      name: 'allowedHosts',
      label: 'Send only to',
      option: 'allow-host',
      codec: codecs.list,
      hint: 'api.example.com, *.example.org',
      help: 'Without hosts, any editor can have it sent to their own server and read it there.',
    },
    { name: 'description', label: 'Description', option: 'description' },
  ],
}

export const credentials: Listing<Credential> = {
  kind,
  title: 'Credentials',
  initial: { kind: 'bearer' },
  purpose: 'A token, password or certificate that tasks and connections name, and nobody reads.',
  columns: [
    {
      title: 'Kind',
      cell: (one) => [kindOf(one)[1], one.expireTime && [', ends ', when(one.expireTime)]],
    },
    { title: 'Sent to', isLong: true, cell: (one) => one.allowedHosts?.join(', ') || 'any host' },
    { title: 'Changed', cell: ({ updateTime }) => when(updateTime) },
  ],
  consequence:
    ({ namespace = '', credentialId: id = '' }) =>
    async () =>
      `Deliveries that name ${id} fail until it is created again.` +
      (await usersText(namespace, 'credential', id)),
}
