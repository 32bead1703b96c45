// The credentials with which webhooks and broker connections authenticate.

import { resources } from '#proto/fields'
import { relativeTime } from '#web/controls/controls'
import type { Values } from '#web/controls/form'
import type { Message } from '#web/messages'
import type { Kind } from '#web/resources/kind'
import type { Listing } from '#web/resources/resource-list'
import { findChangedSettings, buildSettingOptions, type Setting } from '#web/resources/setting'
import { findKind, formSettings, kindSetting } from '#web/resources/table-settings'
import type { CommandOptions } from '#web/text/schedctl'
import { describeDependents } from './users.ts'

type Credential = Message<'Credential'>

const ofAwsKey = { isFor: (values: Values) => values['kind'] === 'aws' && !values['aws.nodeRole'] }
const settings = formSettings('Credential', {
  changes: {
    'tls.privateKeyPem': { isLong: true },
    'nats.credentials': { isLong: true },
    'aws.accessKeyId': ofAwsKey,
    'aws.secretAccessKey': ofAwsKey,
    'aws.sessionToken': ofAwsKey,
  },
})
/** The settings that are specific to one kind of credential, such as its user name and password. */
const material = settings.filter(({ isFor }) => isFor !== undefined)

/**
 * Builds the schedctl options for a change. schedctl replaces all kind-specific settings together,
 * so if one has changed, the unchanged ones must be passed too.
 */
function buildCredentialOptions(changed: readonly Setting[], values: Values): CommandOptions {
  const others = buildSettingOptions(
    changed.filter((one) => one.isFor === undefined),
    values,
  )
  if (changed.every(({ name, isFor }) => isFor === undefined && name !== 'kind')) return others
  const secrets = material.filter(({ type, isRequired }) => type === 'password' && isRequired)
  const whole = { ...values, ...Object.fromEntries(secrets.map(({ name }) => [name, 'any'])) }
  return {
    bearer: values['kind'] === 'bearer',
    nats: values['kind'] === 'nats',
    ...buildSettingOptions(findChangedSettings(material, {}, whole), whole),
    ...others,
  }
}

const kind: Kind<Credential> = {
  ...resources.Credential,
  options: buildCredentialOptions,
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
        one.expireTime && [', ends ', relativeTime(one.expireTime)],
      ],
    },
    { title: 'Sent to', isLong: true, cell: (one) => one.allowedHosts?.join(', ') || 'any host' },
    { title: 'Changed', cell: ({ updateTime }) => relativeTime(updateTime) },
  ],
  consequence:
    ({ namespace = '', credentialId: id = '' }) =>
    async () =>
      `Deliveries that name ${id} fail until it is created again.` +
      (await describeDependents(namespace, 'credential', id)),
}
