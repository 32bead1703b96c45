// The secrets that sign webhooks: creating, rotating and deleting them.

import { type ComponentChildren, h } from 'preact'
import { resources } from '#proto/fields'
import { post } from '#web/api/api'
import { card, copyButton, empty, loaded, table, relativeTime } from '#web/controls/controls'
import { FormButton, type FormProps, type Values } from '#web/controls/form'
import type { Message } from '#web/messages'
import { collectionPath, buildResourceCommand, type Kind, pathOf } from '#web/resources/kind'
import {
  deleteButton,
  withDescription,
  nameField,
  useResources,
} from '#web/resources/resource-list'
import {
  findChangedSettings,
  buildMessage,
  buildSettingOptions,
  type Setting,
} from '#web/resources/setting'
import { type ShownOnce, useShownOnce } from '#web/resources/shown-once'
import { formSettings } from '#web/resources/table-settings'
import type { PageProps } from '#web/api/session'
import { describeDependents } from './users.ts'

type Secret = Message<'WebhookSecret'>
type Show = (shown: ShownOnce) => void

/** A secret cannot be edited. Its creation and its rotation have settings of their own. */
const secretKind: Kind<Secret> = { ...resources.WebhookSecret, settings: [] }
const creationSettings = formSettings('CreateWebhookSecretRequest', {
  changes: { algorithm: { isHalf: false } },
})
const rotationSettings = formSettings('RotateWebhookSecretRequest')

const filledOptions = (settings: readonly Setting[], values: Values) =>
  buildSettingOptions(findChangedSettings(settings, {}, values), values)

export function Secrets({ route: { namespace } }: PageProps): ComponentChildren {
  const live = useResources(secretKind, namespace)
  const [dialog, show] = useShownOnce()
  const none = empty(
    'No signing secrets',
    'With a secret, receivers can check that a request comes from this cluster.',
  )
  const buttons = (secret: Secret): ComponentChildren => [
    h(FormButton, {
      label: 'Rotate',
      name: `Rotate secret ${secret.secretId}`,
      isQuiet: true,
      form: buildRotateForm(secret, show),
    }),
    deleteButton(secretKind, secret, () => describeDeletionEffects(secret)),
  ]
  const hasDefault = live.value?.some(({ secretId }) => secretId === 'default') === true
  const form = { ...buildCreateForm(namespace, show), initial: { id: hasDefault ? '' : 'default' } }
  return card(
    { title: 'Signing secrets', actions: h(FormButton, { label: 'New secret', form }) },
    loaded(live, (secrets) =>
      table(secrets, { keyOf: ({ secretId }) => secretId, none }, [
        { title: 'Name', isLong: true, cell: ({ secretId }) => secretId },
        { title: 'Algorithm', cell: renderAlgorithm },
        { title: 'Fingerprint', isLong: true, cell: renderFingerprint },
        { title: 'Created', cell: ({ createTime }) => relativeTime(createTime) },
        { title: '', isActions: true, cell: buttons },
      ]),
    ),
    dialog,
  )
}

function renderAlgorithm({ publicKey }: Secret): ComponentChildren {
  return publicKey === undefined ? 'HMAC-SHA256' : ['Ed25519 ', copyButton(publicKey, 'public key')]
}

function renderFingerprint(secret: Secret): ComponentChildren {
  const { fingerprint, previousFingerprint, previousExpireTime } = secret
  const previous = previousExpireTime && [
    `${previousFingerprint} ends `,
    relativeTime(previousExpireTime),
  ]
  return withDescription(h('code', null, fingerprint), previous)
}

async function describeDeletionEffects({ namespace = '', secretId = '' }: Secret): Promise<string> {
  const unsigned = secretId === 'default' ? ' Webhooks that name no secret go out unsigned.' : ''
  const users = await describeDependents(namespace, 'secret', secretId)
  return `Webhooks that name ${secretId} fail until it is created again.${unsigned}${users}`
}

function reveal(answer: Message<'CreateWebhookSecretResponse'>, show: Show): string {
  const { secretId, publicKey } = answer.webhookSecret ?? {}
  const advice =
    publicKey === undefined
      ? 'Give this secret to your receivers. It is not shown again.'
      : 'Give this public key to your receivers.'
  show({ title: `Secret ${secretId}`, advice, secret: answer.secret ?? '' })
  return ''
}

function buildCreateForm(namespace: string, show: Show): Omit<FormProps, 'close'> {
  const help = 'The secret "default" signs all webhooks that name no other.'
  const secretOf = ({ id = '' }: Values): Secret => ({ namespace, secretId: id.trim() || 'NAME' })
  return {
    title: 'New secret',
    button: 'Create',
    fields: [{ ...nameField('secretId'), help }, ...creationSettings],
    command: (values) =>
      buildResourceCommand(
        secretKind,
        secretOf(values),
        'create',
        filledOptions(creationSettings, values),
      ),
    async send(values, requestId) {
      const request = { ...secretOf(values), ...buildMessage(creationSettings, values), requestId }
      return reveal(
        await post<'CreateWebhookSecretResponse'>(collectionPath(secretKind, namespace), request),
        show,
      )
    },
  }
}

function buildRotateForm(secret: Secret, show: Show): Omit<FormProps, 'close'> {
  return {
    title: `Rotate secret ${secret.secretId}`,
    button: 'Rotate',
    initial: { overlap: '1d' },
    fields: rotationSettings,
    command: (values) =>
      buildResourceCommand(secretKind, secret, 'rotate', filledOptions(rotationSettings, values)),
    send: async (values, requestId) =>
      reveal(
        await post<'RotateWebhookSecretResponse'>(`${pathOf(secretKind, secret)}:rotate`, {
          ...buildMessage(rotationSettings, values),
          requestId,
        }),
        show,
      ),
  }
}
