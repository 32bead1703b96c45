// The credentials with which webhooks and broker connections authenticate.

import { resources } from '#proto/fields'
import { when } from '../controls.ts'
import type { Values } from '../form.ts'
import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import type { Listing } from '../resources/resource-list.ts'
import { changedOf, optionsOf, type Setting } from '../resources/setting.ts'
import { findKind, formSettings, kindSetting } from '../resources/table-settings.ts'
import type { CommandOptions } from '../schedctl.ts'
import { usersText } from './users.ts'

type Credential = Message<'Credential'>

const settings = formSettings('Credential', { changes: { 'tls.privateKeyPem': { isLong: true } } })
/** The settings that are specific to one kind of credential, such as its user name and password. */
const material = settings.filter(({ isFor }) => isFor !== undefined)

/**
 * Builds the schedctl options for a change. schedctl replaces all kind-specific settings together,
 * so if one has changed, the unchanged ones must be passed too.
 */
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
  ...resources.Credential,
  options,
  virtualValues: (one) => ({ kind: findKind('Credential', one).name }),
  settings: [kindSetting('Credential'), ...settings],
}

export const credentials: Listing<Credential> = {
  kind,
  title: 'Credentials',
  initial: { kind: 'bearer' },
  purpose: 'A token, password or certificate that tasks and connections name, and nobody reads.',
  columns: [
    {
      title: 'Kind',
      cell: (one) => [
        findKind('Credential', one).label,
        one.expireTime && [', ends ', when(one.expireTime)],
      ],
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
