// `schedctl secret …`: webhook signing secrets, and re-encryption of everything secret.

import type { MessageOutputs } from '#proto'
import { command, type Options } from '../session/command.ts'
import { flags } from '../options/request-options.ts'
import { jsonOf, Output } from '../output/output.ts'
import { secretKind } from '../views/secret-kinds.ts'
import { durationOf } from '../input/times.ts'
import { nameOf, secretFrom } from '../input/values.ts'

export const algorithms = ['hmac_sha256', 'ed25519'] as const

const secretOptions = {
  '--secret-file <file>': 'use your own whsec_ or whsk_ secret; - for stdin',
  '--request-id <id>': 'repeat an earlier run and show its secret again',
}

export const secretCommands = [
  command({
    usage: 'create [id]',
    summary: 'create a secret; `default` signs all webhooks that name no other',
    options: { '--algorithm <name>': algorithms.join(' or '), ...secretOptions },
    async run({ write, out, namespace }, options, secretId = 'default') {
      const name = nameOf(options.algorithm, '--algorithm', algorithms) ?? 'unspecified'
      const algorithm = `SIGNING_ALGORITHM_${name.toUpperCase() as Uppercase<typeof name>}` as const
      const request = { namespace, secretId, algorithm, secret: await givenSecret(options) }
      await reveal(out, await write('CreateWebhookSecret', request), `secret/${secretId} created`)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a secret, without its value',
    async run({ call, show, namespace }, _, secretId) {
      const { webhookSecret } = await call('GetWebhookSecret', { namespace, secretId })
      await show(secretKind, webhookSecret)
    },
  }),
  command({
    usage: 'list',
    summary: 'list secrets',
    run: ({ list, namespace }) =>
      list(secretKind, 'ListWebhookSecrets', 'webhookSecrets', { namespace }),
  }),
  command({
    usage: 'rotate <id>',
    summary: 'replace a secret; both sign until the old one expires',
    options: {
      '--overlap <duration>': 'how long the old secret still signs; 0s ends it immediately',
      ...secretOptions,
    },
    async run({ write, out, namespace }, options, secretId) {
      const ms = durationOf(options.overlap, '--overlap')
      const overlap = ms === undefined ? null : { seconds: Math.floor(ms / 1_000) }
      const request = { namespace, secretId, overlap, secret: await givenSecret(options) }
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
  command({
    usage: 'delete <id>',
    summary: 'delete a secret that no channel names; tasks that use it will fail',
    options: { ...flags.ifExists, ...flags.requestId },
    async run({ write, out, namespace }, { ifExists = false }, secretId) {
      await write('DeleteWebhookSecret', { namespace, secretId, allowMissing: ifExists })
      out.line(`secret/${secretId} deleted`)
    },
  }),
]

/** The only code that prints a secret, and only to its creator. */
async function reveal(
  out: Output,
  { webhookSecret, secret }: MessageOutputs['CreateWebhookSecretResponse'],
  outcome: string,
): Promise<void> {
  const summary = `${outcome}; the receiver verifies with this, which is shown only now:`
  const json = { ...(await jsonOf('WebhookSecret', webhookSecret)), secret }
  await out.reveal(secretKind, json, summary, secret)
}

async function givenSecret({ secretFile }: Options<typeof secretOptions>): Promise<string> {
  return secretFile === undefined ? '' : await secretFrom(secretFile, '--secret-file')
}
