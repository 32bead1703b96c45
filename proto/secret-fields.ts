// The rows of fields.ts for webhook signing secrets and for credentials.

import type { FieldTable } from './field-row.ts'
import { description, etag, id, namespace, secret } from './standard-fields.ts'

const requestId = { byHand: '--request-id' }
const ownSecret = {
  ...secret,
  help: 'use your own whsec_ or whsk_ secret; - for stdin',
  isRequired: false,
  noForm: 'the dashboard lets the cluster create the secret',
}
const material = { ...secret, help: 'file with the token, password or key (default: stdin)' }

// biome-ignore format: a row has a line for its option and one for its form
export const secretRows = {
  CreateWebhookSecretRequest: {
    namespace,
    secretId: id,
    algorithm: {
      flag: '--algorithm <name>', help: 'hmac_sha256 or ed25519',
      label: 'Algorithm',
      choices: {
        HMAC_SHA256: 'HMAC-SHA256: receivers share the secret',
        ED25519: 'Ed25519: receivers get a public key',
      },
    },
    secret: ownSecret,
    requestId,
  },
  RotateWebhookSecretRequest: {
    namespace,
    secretId: id,
    overlap: {
      flag: '--overlap <duration>',
      help: 'how long the old secret still signs; 0s ends it immediately',
      label: 'The old secret ends after', isRequired: true,
      note: 'Both sign meanwhile, so that receivers can change over. 0s ends it at once.',
    },
    secret: ownSecret,
    requestId,
  },

  // Each kind has an option of its own name, such as --basic, by which schedctl chooses the kind.
  Credential: {
    namespace,
    credentialId: id,
    bearer: { label: 'Bearer token' },
    basic: { label: 'User and password' },
    oauth: { label: 'OAuth 2 client' },
    tls: { label: 'TLS client certificate' },
    aws: { label: 'AWS access key or role' },
    header: { label: 'Header' },
    nats: { label: 'NATS credentials file' },
    allowedHosts: {
      flag: '--allow-host <host>', help: 'send the credential only to this host', syntax: 'words',
      label: 'Send only to', hint: 'api.example.com, *.example.org',
      note: 'Required, except for a client certificate or AWS.',
    },
    description,
    etag,
  },
  BearerCredential: { token: { ...material, label: 'Token', file: 'token.txt' } },
  BasicCredential: {
    username: {
      flag: '--basic <user>', help: 'a user name and password',
      label: 'User', isRequired: true,
    },
    password: { ...material, label: 'Password', file: 'password.txt' },
  },
  OauthCredential: {
    clientId: {
      flag: '--oauth <client>', help: 'an OAuth 2 client; needs --token-url',
      label: 'Client id', isRequired: true,
    },
    tokenUrl: {
      flag: '--token-url <url>', help: 'OAuth token endpoint',
      label: 'Token URL', isRequired: true,
    },
    clientSecret: { ...material, label: 'Client secret', file: 'secret.txt' },
    scopes: { flag: '--scope <scope>', help: 'OAuth scope', syntax: 'words', label: 'Scopes' },
    audience: { flag: '--audience <name>', help: 'OAuth audience', label: 'Audience' },
  },
  TlsCredential: {
    certificatePem: {
      flag: '--tls <file>', help: 'a TLS client certificate (PEM)', isRequired: true,
      label: 'Certificate (PEM)', syntax: 'pem', file: 'certificate.pem',
    },
    privateKeyPem: { ...material, label: 'Private key (PEM)', file: 'key.pem' },
    caPem: {
      flag: '--ca <file>', help: "CA to trust instead of the system's (PEM)",
      label: 'CA to trust (PEM)', hint: "the system's", syntax: 'pem', file: 'ca.pem',
    },
  },
  AwsCredential: {
    nodeRole: {
      isDetail: true, flag: '--aws-node-role', help: "the node's own AWS role; needs --region",
      label: "Use the node's role", note: 'An operator must allow this in aws.allowNodeRole.',
    },
    accessKeyId: {
      flag: '--aws <key-id>', help: 'an AWS access key; needs --region',
      label: 'Access key id', isRequired: true,
    },
    secretAccessKey: { ...material, label: 'Secret access key', file: 'secret.txt' },
    sessionToken: {
      isDetail: true, flag: '--session-token-file <file>', help: "file with an AWS key's session token",
      label: 'Session token', syntax: 'secret', file: 'session-token.txt',
    },
    region: { flag: '--region <region>', help: 'AWS region', label: 'Region', isRequired: true },
    roleArn: {
      isDetail: true, flag: '--role-arn <arn>', help: 'AWS role to assume',
      label: 'Role to assume', hint: 'arn:aws:iam::123456789012:role/sender',
    },
    externalId: {
      isDetail: true, flag: '--external-id <id>', help: 'external id that the assumed role demands',
      label: 'External id',
    },
  },
  NatsCredential: {
    credentials: { ...material, label: 'Credentials or NKey seed', file: 'user.creds' },
  },
  HeaderCredential: {
    name: { flag: '--header <name>', help: 'a custom header', label: 'Header', isRequired: true },
    value: { ...material, label: 'Value', file: 'value.txt' },
  },
} satisfies Partial<FieldTable>
