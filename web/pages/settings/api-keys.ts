// The settings card that creates API keys, changes their roles and expiry, and revokes them.

import { type ComponentChildren, h } from 'preact'
import { post, remove } from '#web/api/api'
import { Action, card, empty, loaded, pill, table, relativeTime } from '#web/controls/controls'
import { FormButton, type FormProps } from '#web/controls/form'
import { fromNow } from '#web/text/format'
import type { Message } from '#web/messages'
import { useNamespaces } from '#web/api/namespaces'
import { EditButton } from '#web/resources/edit'
import {
  buildResourceCommand,
  makeEditable,
  type Kind,
  pathOf,
  type Resource,
} from '#web/resources/kind'
import { withDescription, useResources } from '#web/resources/resource-list'
import { type ShownOnce, useShownOnce } from '#web/resources/shown-once'
import { inputNowMs } from '#web/text/input-clock'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { grantFields, formatChosenGrant, grantsCodec, grantsSetting, grantsText } from './grants.ts'

type ApiKey = Message<'ApiKey'> & Resource

const lifetimeChoices = [30, 90, 365].map((days) => [`${days}d`, `in ${days} days`] as const)
const computeExpireTime = (life: string): string =>
  new Date(inputNowMs() + Number.parseInt(life, 10) * 86_400_000).toISOString()

export const keyKind: Kind<ApiKey> = {
  noun: 'key',
  command: 'key',
  field: 'apiKey',
  idField: 'apiKeyId',
  listField: 'apiKeys',
  collection: 'apiKeys',
  isOfCluster: true,
  changedBy: 'AccessService/UpdateApiKey',
  lacksDryRun: true,
  settings: [
    { name: 'description', label: 'Description', option: 'description' },
    grantsSetting,
    {
      name: 'expireTime',
      label: 'Expires',
      option: 'expires-in',
      choices: [['', 'as before'], ...lifetimeChoices],
      codec: { show: () => '', read: computeExpireTime },
    },
  ],
}

export function ApiKeys(props: PageProps): ComponentChildren {
  const { route, session } = props
  const live = useResources(keyKind, route.namespace)
  const namespaces = [route.namespace, ...useNamespaces(session)]
  const [dialog, show] = useShownOnce()
  const none = empty('No API keys', 'Give each application and each person a key of their own.')
  const buttons = (key: ApiKey): ComponentChildren => [
    h(EditButton<ApiKey>, { of: makeEditable(keyKind, key), isQuiet: true }),
    revokeButton(key, session.actor === `key/${key.apiKeyId}`),
  ]
  const form = buildCreateForm(props, namespaces, show)
  return card(
    { title: 'API keys', actions: h(FormButton, { label: 'New key', form }) },
    loaded(live, (keys) =>
      table(keys, { keyOf: ({ apiKeyId }) => apiKeyId, none }, [
        { title: 'Key', isLong: true, cell: renderName },
        { title: 'Roles', isLong: true, cell: ({ grants }) => grantsText(grants) },
        {
          title: 'Last used',
          cell: ({ lastUsedTime }) => (lastUsedTime ? relativeTime(lastUsedTime) : 'never'),
        },
        { title: 'Expires', cell: renderExpiry },
        { title: '', isActions: true, cell: buttons },
      ]),
    ),
    dialog,
  )
}

function renderName({ apiKeyId, description }: ApiKey): ComponentChildren {
  const id = h('code', null, apiKeyId)
  return description === undefined ? id : withDescription(description, id)
}

function renderExpiry({ expireTime }: ApiKey): ComponentChildren {
  if (expireTime === undefined) return 'never'
  return Date.parse(expireTime) <= Date.now() ? pill('expired') : relativeTime(expireTime)
}

function revokeButton(key: ApiKey, isOwn: boolean): ComponentChildren {
  const { apiKeyId, lastUsedTime, description = apiKeyId } = key
  const use = lastUsedTime
    ? `was last used about ${fromNow(lastUsedTime, Date.now())}`
    : 'was never used'
  const effect = isOwn ? 'You are signed in with it, and will be signed out.' : `It ${use}.`
  return h(Action, {
    label: 'Revoke',
    name: `Revoke key ${apiKeyId}`,
    isDangerous: true,
    isQuiet: true,
    question: `"${description}" stops working within a second. ${effect}`,
    command: buildResourceCommand(keyKind, key, 'delete'),
    async act(requestId) {
      await remove(pathOf(keyKind, key), { requestId })
      return `Revoked key ${apiKeyId}.`
    },
  })
}

function buildCreateForm(
  props: PageProps,
  namespaces: readonly string[],
  show: (shown: ShownOnce) => void,
): Omit<FormProps, 'close'> {
  return {
    title: 'New key',
    button: 'Create',
    initial: { role: 'editor', namespace: props.route.namespace, life: '90d' },
    fields: [
      { name: 'description', label: 'Description', hint: 'shop backend' },
      ...grantFields(props, namespaces),
      { name: 'life', label: 'Expires', choices: [...lifetimeChoices, ['', 'never']] },
    ],
    command: (values) =>
      schedctl('key create', [], {
        grant: formatChosenGrant(values),
        description: values['description'],
        expiresIn: values['life'],
      }),
    async send(values, requestId) {
      const { description, life } = values
      const grants = grantsCodec.read(formatChosenGrant(values))
      const apiKey = { description, grants, expireTime: life ? computeExpireTime(life) : undefined }
      const { key = '' } = await post<'CreateApiKeyResponse'>('/v1/apiKeys', { apiKey, requestId })
      const advice = 'Copy the key now. It is not shown again: the cluster keeps only its hash.'
      show({ title: 'Your new key', advice, secret: key })
      return ''
    },
  }
}
