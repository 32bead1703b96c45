// The part of exceptions.ts for webhook signing secrets and credentials.

import type { Rule, View } from './view.ts'

const required: Rule = { required: true }
/** The SDK takes the field from an argument or from the options of the call. */
const fromCall: Rule = { omit: 'input' }
/** Omits a credential's secret data from results, which only name its kind. */
const material: Rule = { omit: 'output' }
const mutableList: Rule = { input: { type: 'string[]' } }

export const secretViews: Readonly<Record<string, View>> = {
  WebhookSecret: {
    output: 'WebhookSecret',
    doc: 'The metadata of a secret, without the secret itself.',
    fields: { publicKey: { or: 'undefined' }, previousFingerprint: { or: 'undefined' } },
  },
  SecretCreation: {
    hasNames: true,
    message: 'CreateWebhookSecretRequest',
    input: 'WebhookSecretInput',
    doc: 'A new secret. The one named `default` signs all webhooks that name no other.',
    isArgument: true,
    fields: { namespace: fromCall, requestId: fromCall },
  },
  SecretRotation: {
    hasNames: true,
    message: 'RotateWebhookSecretRequest',
    input: 'SecretRotation',
    doc: 'How a secret is replaced. An overlap of 0 ends the old secret at once.',
    isArgument: true,
    fields: { namespace: fromCall, secretId: fromCall, requestId: fromCall },
  },
  Credential: {
    hasNames: true,
    input: 'CredentialInput',
    changes: 'CredentialSettings',
    output: 'CredentialFields',
    isArgument: true,
    fields: {
      namespace: fromCall,
      credentialId: required,
      allowedHosts: mutableList,
      bearer: material,
      basic: material,
      oauth: material,
      tls: material,
      aws: material,
      header: material,
      nats: material,
    },
  },
  BearerCredential: { fields: { token: required } },
  BasicCredential: { fields: { username: required, password: required } },
  OauthCredential: {
    fields: { tokenUrl: required, clientId: required, clientSecret: required, scopes: mutableList },
  },
  TlsCredential: { fields: { certificatePem: required, privateKeyPem: required } },
  AwsCredential: { fields: { region: required } },
  NatsCredential: { fields: { credentials: required } },
  HeaderCredential: { fields: { name: required, value: required } },
}
