// `schedctl secret …`: webhook signing secrets, and re-encryption of everything secret.

import type { MessageOutputs } from '#proto'
import { offeredFields } from '#proto/fields'
import { readDefinition } from '../options/resource-options.ts'
import { tableOptions } from '../options/table-options.ts'
import { toProtoJson, type Output } from '../output/output.ts'
import { command } from '../session/command.ts'
import { secretKind } from '../views/secret-kinds.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('WebhookSecret', secretKind)

const requestId = { '--request-id <id>': 'repeat an earlier run and show its secret again' }

export const secretCommands = [
  command({
    usage: 'create [id]',
    summary: 'create a secret; `default` signs all webhooks that name no other',
    options: { ...tableOptions(offeredFields('CreateWebhookSecretRequest')), ...requestId },
    async run({ write, out, namespace }, options, secretId = 'default') {
      const { message } = await readDefinition('CreateWebhookSecretRequest', options)
      const request = { ...message, namespace, secretId }
      await reveal(out, await write('CreateWebhookSecret', request), `secret/${secretId} created`)
    },
  }),
  standard.get({ summary: 'show a secret, without its value' }),
  standard.list(),
  command({
    usage: 'rotate <id>',
    summary: 'replace a secret; both sign until the old one expires',
    options: { ...tableOptions(offeredFields('RotateWebhookSecretRequest')), ...requestId },
    async run({ write, out, namespace }, options, secretId) {
      const { message } = await readDefinition('RotateWebhookSecretRequest', options)
      const request = { ...message, namespace, secretId }
      await reveal(out, await write('RotateWebhookSecret', request), `secret/${secretId} rotated`)
    },
  }),
  command({
    usage: 'reseal', // released name
    summary: 're-encrypt all secrets and credentials with the current key file',
    async run({ call, out }) {
      const { resealedCount: count } = await call('ResealSecrets', {}) // released name
      out.line(`${count} secrets and credentials re-encrypted`)
    },
  }),
  standard.delete({
    summary: 'delete a secret that no channel uses; tasks that use it will fail',
  }),
]

/** Prints a new signing secret to the user who created it. It is not shown anywhere else. */
async function reveal(
  out: Output,
  { webhookSecret, secret }: MessageOutputs['CreateWebhookSecretResponse'],
  outcome: string,
): Promise<void> {
  const summary = `${outcome}; the receiver verifies with this, which is shown only now:`
  const json = { ...(await toProtoJson('WebhookSecret', webhookSecret)), secret }
  await out.reveal(secretKind, json, summary, secret)
}
