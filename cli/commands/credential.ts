// `schedctl credential …`: create, update, get, list, delete what webhooks and connections prove
// themselves with.

import type { Command } from 'commander'
import type { Credential } from '#proto'
import { collect, orEmpty } from '../collect.ts'
import { UsageError } from '../failure.ts'
import { jsonOf } from '../message-json.ts'
import { pagesOf } from '../pages.ts'
import { credentialKind } from '../secret-kinds.ts'
import { fileText, materialFrom } from '../secret-material.ts'
import { runCommand, type Session } from '../session.ts'

interface DefinitionOptions {
  readonly bearer?: boolean
  readonly basic?: string
  readonly oauth?: string
  readonly tls?: string
  readonly aws?: string
  readonly header?: string
  readonly tokenUrl?: string
  readonly scope?: readonly string[]
  readonly audience?: string
  readonly ca?: string
  readonly region?: string
  readonly secretFile?: string
  readonly allowHost?: readonly string[]
  readonly description?: string
  readonly etag?: string
  readonly requestId?: string
}

interface DeleteOptions {
  readonly ifExists?: boolean
  readonly requestId?: string
}

function addDefinitionOptions(command: Command): Command {
  return command
    .option('--bearer', 'a token, sent as it is')
    .option('--basic <user>', 'a user and a password')
    .option('--oauth <client>', 'a client of an OAuth 2 server; needs --token-url')
    .option('--tls <file>', 'a TLS client certificate, PEM')
    .option('--aws <key-id>', 'an access key of AWS; needs --region')
    .option('--header <name>', 'a header of any name')
    .option('--token-url <url>', 'where tokens are fetched')
    .option('--scope <scope>', 'what tokens are for; repeat it for more', collect)
    .option('--audience <name>', 'whom tokens are for')
    .option('--ca <file>', 'whom to trust instead of the system’s, PEM')
    .option('--region <region>', 'of AWS')
    .option('--secret-file <file>', 'token, password or key; default: stdin')
    .option('--allow-host <host>', 'it is sent to no others; repeat it for more', collect)
    .option('--description <text>', 'for people', orEmpty)
    .option('--request-id <id>', 'of an earlier run of this command: nothing is done twice')
}

export function registerCredential(program: Command): void {
  const credential = program
    .command('credential')
    .description('credentials: what webhooks and connections prove themselves with')
  addDefinitionOptions(credential.command('create <id>').description('create a credential'))
    .addHelpText('after', '\nExample:\n  schedctl credential create api --bearer < token.txt')
    .action((id: string, options: DefinitionOptions, command: Command) =>
      runCommand(command, (s) => create(s, id, options)),
    )
  addDefinitionOptions(credential.command('update <id>').description('change what is named'))
    .option('--etag <etag>', 'only if it is as it was then')
    .action((id: string, options: DefinitionOptions, command: Command) =>
      runCommand(command, (s) => update(s, id, options)),
    )
  credential
    .command('get <id>')
    .description('show what is known of a credential, not its secret part')
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => get(s, id)))
  credential
    .command('list')
    .description('list credentials')
    .action((_: object, command: Command) => runCommand(command, list))
  credential
    .command('delete <id>')
    .description('delete a credential at once; what names it fails')
    .option('--if-exists', 'it is no error if there is none')
    .option('--request-id <id>', 'of an earlier run of this command')
    .action((id: string, options: DeleteOptions, command: Command) =>
      runCommand(command, (s) => remove(s, id, options)),
    )
}

/** How each kind is made of its options and its secret part. */
const kinds: Readonly<Record<string, (o: DefinitionOptions, secret: string) => Credential>> = {
  bearer: (_, token) => ({ bearer: { token } }),
  basic: ({ basic = '' }, password) => ({ basic: { username: basic, password } }),
  oauth: ({ oauth = '', tokenUrl = '', scope = [], audience = '' }, clientSecret) => ({
    oauth: { tokenUrl, clientId: oauth, clientSecret, scopes: [...scope], audience },
  }),
  tls: ({ tls = '', ca }, privateKeyPem) => ({
    tls: {
      certificatePem: fileText(tls, '--tls'),
      privateKeyPem,
      caPem: ca === undefined ? '' : fileText(ca, '--ca'),
    },
  }),
  aws: ({ aws = '', region = '' }, secretAccessKey) => ({
    aws: { accessKeyId: aws, secretAccessKey, region },
  }),
  header: ({ header = '' }, value) => ({ header: { name: header, value } }),
}

async function definitionOf(options: DefinitionOptions) {
  const given = Object.keys(kinds).filter((kind) => Object.hasOwn(options, kind))
  const [kind] = given
  if (given.length > 1) {
    const both = given.map((one) => `--${one}`).join(' and ')
    throw new UsageError(`${both} are two kinds`, 'a credential has one', 'give one of them')
  }
  const { description, allowHost, secretFile = '-' } = options
  const fields = {
    description,
    allowed_hosts: allowHost,
    ...(kind === undefined ? {} : { [kind]: 1 }),
  }
  const paths = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([path]) => path)
  const material =
    kind === undefined ? {} : kinds[kind]?.(options, await materialFrom(secretFile, `--${kind}`))
  const credential: Credential = {
    ...material,
    description: description ?? '',
    allowedHosts: [...(allowHost ?? [])],
  }
  return { credential, paths, kind }
}

async function create(session: Session, id: string, options: DefinitionOptions): Promise<void> {
  const { credential, kind } = await definitionOf(options)
  if (kind === undefined) {
    const known = Object.keys(kinds).map((one) => `--${one}`)
    throw new UsageError('a credential needs a kind', `there are ${known.join(', ')}`, 'give one')
  }
  const { namespace } = session.settings
  const { requestId } = options
  const request = { credential: { ...credential, namespace, credentialId: id } }
  const answer = await session.call('CreateCredential', request, { requestId })
  if (credential.allowedHosts?.length === 0) {
    session.out.note(
      `note: whoever may make tasks in namespace ${namespace} can have this sent to any host; ` +
        `name those it is for: schedctl credential update ${id} --allow-host api.example.com`,
    )
  }
  await session.out.done(
    credentialKind,
    await jsonOf('Credential', answer.credential),
    `credential/${id} created`,
  )
}

async function update(session: Session, id: string, options: DefinitionOptions): Promise<void> {
  const { credential, paths } = await definitionOf(options)
  if (paths.length === 0) {
    throw new UsageError('nothing to change', 'no option says what', 'name it, for example --basic')
  }
  const { namespace } = session.settings
  const { requestId, etag = '' } = options
  const named = { ...credential, namespace, credentialId: id, etag }
  const request = { credential: named, updateMask: { paths } }
  const answer = await session.call('UpdateCredential', request, { requestId })
  const words = `credential/${id} changed: ${paths.join(', ')}`
  await session.out.done(credentialKind, await jsonOf('Credential', answer.credential), words)
}

async function get(session: Session, credentialId: string): Promise<void> {
  const { namespace } = session.settings
  const { credential } = await session.call('GetCredential', { namespace, credentialId })
  await session.out.one(credentialKind, await jsonOf('Credential', credential))
}

async function list(session: Session): Promise<void> {
  const { namespace } = session.settings
  const pages = pagesOf(async (page) => {
    const answer = await session.call('ListCredentials', { namespace, ...page })
    const items = await Promise.all(answer.credentials.map((one) => jsonOf('Credential', one)))
    return { items, nextPageToken: answer.nextPageToken }
  })
  await session.out.list(credentialKind, pages)
}

async function remove(session: Session, id: string, options: DeleteOptions): Promise<void> {
  const { namespace } = session.settings
  const { requestId, ifExists: allowMissing = false } = options
  const request = { namespace, credentialId: id, allowMissing }
  await session.call('DeleteCredential', request, { requestId })
  session.out.line(`credential/${id} deleted`)
}
