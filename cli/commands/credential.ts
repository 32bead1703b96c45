// `schedctl credential …`: the credentials that webhooks and broker connections authenticate with.

import type { Credential } from '#proto'
import { clearOption, withCleared } from '../options/clear-option.ts'
import { command, type Options, repeatable } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { assertChanges, flags, pathsOf } from '../options/request-options.ts'
import { credentialKind } from '../views/secret-kinds.ts'
import { fileBytes, secretFrom, withoutUndefined } from '../input/values.ts'

const definitionOptions = {
  '--bearer': 'a bearer token',
  '--basic <user>': 'a user name and password',
  '--oauth <client>': 'an OAuth 2 client; needs --token-url',
  '--tls <file>': 'a TLS client certificate (PEM)',
  '--aws <key-id>': 'an AWS access key; needs --region',
  '--header <name>': 'a custom header',
  '--token-url <url>': 'OAuth token endpoint',
  '--scope <scope>': repeatable('OAuth scope'),
  '--audience <name>': 'OAuth audience',
  '--ca <file>': "CA to trust instead of the system's (PEM)",
  '--region <region>': 'AWS region',
  '--secret-file <file>': 'file with the token, password or key (default: stdin)',
  '--allow-host <host>': repeatable('send the credential only to this host'),
  ...flags.description,
  ...flags.requestId,
}

type DefinitionOptions = Options<typeof definitionOptions>

export const clearedOfCredential = { of: 'a credential', paths: { 'allow-host': 'allowed_hosts' } }

export const credentialCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a credential',
    options: definitionOptions,
    examples: ['credential create api --bearer < token.txt'],
    async run({ write, done, out, namespace }, options, id) {
      if (kindOf(options) === undefined) {
        const why = `the kinds are --${Object.keys(kinds).join(', --')}`
        throw new UsageError('a credential needs a kind', why, 'give one of them')
      }
      const credential = { ...(await definitionOf(options)), namespace, credentialId: id }
      const response = await write('CreateCredential', { credential })
      if (options.allowHost === undefined) {
        out.note(
          `note: anyone who can create tasks in namespace ${namespace} can have this sent to any ` +
            `host; restrict it with: schedctl credential update ${id} --allow-host api.example.com`,
        )
      }
      await done(credentialKind, response.credential, `credential/${id} created`)
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a credential',
    options: { ...definitionOptions, ...clearOption('allow-host'), ...flags.etag },
    async run({ write, done, namespace }, options, credentialId) {
      const changes = await definitionOf(options)
      const paths = withCleared(pathsOf(changes), options.clear, clearedOfCredential)
      assertChanges(paths, '--basic')
      const credential = { ...changes, namespace, credentialId, etag: options.etag ?? '' }
      const response = await write('UpdateCredential', { credential, updateMask: { paths } })
      const summary = `credential/${credentialId} changed: ${paths.join(', ')}`
      await done(credentialKind, response.credential, summary)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a credential, without its secret',
    async run({ call, show, namespace }, _, credentialId) {
      const { credential } = await call('GetCredential', { namespace, credentialId })
      await show(credentialKind, credential)
    },
  }),
  command({
    usage: 'list',
    summary: 'list credentials',
    run: ({ list, namespace }) =>
      list(credentialKind, 'ListCredentials', 'credentials', { namespace }),
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete a credential that no channel names; deliveries that use it will fail',
    options: { ...flags.ifExists, ...flags.requestId },
    async run({ write, out, namespace }, { ifExists = false }, credentialId) {
      await write('DeleteCredential', { namespace, credentialId, allowMissing: ifExists })
      out.line(`credential/${credentialId} deleted`)
    },
  }),
]

/** Builds each kind of credential from its options and its secret. */
const kinds: Readonly<Record<string, (o: DefinitionOptions, secret: string) => Credential>> = {
  bearer: (_, token) => ({ bearer: { token } }),
  basic: ({ basic = '' }, password) => ({ basic: { username: basic, password } }),
  oauth: ({ oauth = '', tokenUrl = '', scope = [], audience = '' }, clientSecret) => ({
    oauth: { tokenUrl, clientId: oauth, clientSecret, scopes: [...scope], audience },
  }),
  tls: ({ tls = '', ca }, privateKeyPem) => ({
    tls: {
      certificatePem: fileBytes(tls, '--tls').toString(),
      privateKeyPem,
      caPem: ca === undefined ? '' : fileBytes(ca, '--ca').toString(),
    },
  }),
  aws: ({ aws = '', region = '' }, secretAccessKey) => ({
    aws: { accessKeyId: aws, secretAccessKey, region },
  }),
  header: ({ header = '' }, value) => ({ header: { name: header, value } }),
}

function kindOf(options: DefinitionOptions): string | undefined {
  const given = Object.keys(kinds).filter((kind) => Object.hasOwn(options, kind))
  if (given.length <= 1) return given[0]
  const both = given.map((one) => `--${one}`).join(' and ')
  throw new UsageError(`${both} are two kinds`, 'a credential has one', 'give one of them')
}

async function definitionOf(options: DefinitionOptions): Promise<Credential> {
  const { description, allowHost: allowedHosts, secretFile = '-' } = options
  const given = withoutUndefined({ description, allowedHosts })
  const kind = kindOf(options)
  if (kind === undefined) return given
  return { ...given, ...kinds[kind]?.(options, await secretFrom(secretFile, `--${kind}`)) }
}
