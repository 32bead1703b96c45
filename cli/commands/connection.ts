// `schedctl connection …`: create, update, get, list, delete, test.

import type { Command } from 'commander'
import type { Connection } from '#proto'
import { clearing, collect, orEmpty } from '../collect.ts'
import { exitCodes } from '../exit-codes.ts'
import { UsageError } from '../failure.ts'
import { jsonOf } from '../message-json.ts'
import { pagesOf } from '../pages.ts'
import { mapOf } from '../pairs.ts'
import { connectionKind } from '../resource-kinds.ts'
import { runCommand, type Session } from '../session.ts'

interface DefinitionOptions {
  readonly kind?: string
  readonly address?: readonly string[]
  readonly credential?: string
  readonly tls?: boolean
  readonly option?: readonly string[]
  readonly description?: string
  readonly etag?: string
  readonly requestId?: string
}

interface DeleteOptions {
  readonly ifExists?: boolean
  readonly requestId?: string
}

export const kindNames = ['rabbitmq', 'nats', 'redis', 'kafka', 'sqs']

function addDefinitionOptions(command: Command): Command {
  return command
    .option('--address <host:port>', 'of the broker; repeat it for more', collect)
    .option('--credential <name>', 'of the namespace, to be let in with', clearing(command))
    .option('--tls', 'by TLS')
    .option('--no-tls', 'without')
    .option('--option <name=value>', 'as vhost=/billing; repeat it for more', collect)
    .option('--description <text>', 'for people', orEmpty)
    .option('--request-id <id>', 'of an earlier run of this command: nothing is done twice')
}

export function registerConnection(program: Command): void {
  const connection = program
    .command('connection')
    .alias('conn')
    .description('connections: brokers that messages go to')
  addDefinitionOptions(connection.command('create <id>').description('create a connection'))
    .requiredOption('--kind <kind>', kindNames.join(', '))
    .addHelpText(
      'after',
      '\nExample:\n  schedctl connection create orders --kind rabbitmq --address mq.internal:5672',
    )
    .action((id: string, options: DefinitionOptions, command: Command) =>
      runCommand(command, (s) => create(s, id, options)),
    )
  addDefinitionOptions(connection.command('update <id>').description('change what is named'))
    .option('--etag <etag>', 'only if it is as it was then')
    .action((id: string, options: DefinitionOptions, command: Command) =>
      runCommand(command, (s) => update(s, id, options)),
    )
  connection
    .command('get <id>')
    .description('show a connection')
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => get(s, id)))
  connection
    .command('list')
    .description('list connections')
    .action((_: object, command: Command) => runCommand(command, list))
  connection
    .command('test <id>')
    .description('connect to the broker from a node, and publish nothing')
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => test(s, id)))
  connection
    .command('delete <id>')
    .description('delete a connection that nothing uses')
    .option('--if-exists', 'it is no error if there is none')
    .option('--request-id <id>', 'of an earlier run of this command')
    .action((id: string, options: DeleteOptions, command: Command) =>
      runCommand(command, (s) => remove(s, id, options)),
    )
}

function definitionOf(options: DefinitionOptions): {
  readonly connection: Connection
  readonly paths: string[]
} {
  const { address, credential, tls, option, description } = options
  const given = { addresses: address, credential, tls, options: option, description }
  const paths = Object.entries(given)
    .filter(([, value]) => value !== undefined)
    .map(([path]) => path)
  const connection = {
    addresses: [...(address ?? [])],
    credential: credential ?? '',
    tls: tls ?? false,
    options: mapOf(option, '--option') ?? {},
    description: description ?? '',
  }
  return { connection, paths }
}

function kindOf(name: string): NonNullable<Connection['kind']> {
  if (kindNames.includes(name.toLowerCase())) {
    return `CONNECTION_KIND_${name.toUpperCase()}` as NonNullable<Connection['kind']>
  }
  throw new UsageError(
    `--kind: "${name}" is not a kind of broker`,
    `the kinds are ${kindNames.join(', ')}`,
    'name one of them',
  )
}

async function create(session: Session, id: string, options: DefinitionOptions): Promise<void> {
  const { namespace } = session.settings
  const kind = kindOf(options.kind ?? '')
  const connection = { ...definitionOf(options).connection, namespace, connectionId: id, kind }
  const { requestId } = options
  const answer = await session.call('CreateConnection', { connection }, { requestId })
  const words = `connection/${id} created`
  await session.out.done(connectionKind, await jsonOf('Connection', answer.connection), words)
}

async function update(session: Session, id: string, options: DefinitionOptions): Promise<void> {
  const { connection, paths } = definitionOf(options)
  if (paths.length === 0) {
    throw new UsageError('nothing to change', 'no option says what', 'name it, as --address')
  }
  const { namespace } = session.settings
  const named = { ...connection, namespace, connectionId: id, etag: options.etag ?? '' }
  const request = { connection: named, updateMask: { paths } }
  const { requestId } = options
  const answer = await session.call('UpdateConnection', request, { requestId })
  const words = `connection/${id} changed: ${paths.join(', ')}`
  await session.out.done(connectionKind, await jsonOf('Connection', answer.connection), words)
}

async function get(session: Session, connectionId: string): Promise<void> {
  const { namespace } = session.settings
  const { connection } = await session.call('GetConnection', { namespace, connectionId })
  await session.out.one(connectionKind, await jsonOf('Connection', connection))
}

async function list(session: Session): Promise<void> {
  const { namespace } = session.settings
  const pages = pagesOf(async (page) => {
    const { connections, nextPageToken } = await session.call('ListConnections', {
      namespace,
      ...page,
    })
    return {
      items: await Promise.all(connections.map((one) => jsonOf('Connection', one))),
      nextPageToken,
    }
  })
  await session.out.list(connectionKind, pages)
}

async function test(session: Session, connectionId: string): Promise<void> {
  const { namespace } = session.settings
  const answer = await session.call('TestConnection', { namespace, connectionId })
  const { error, serverVersion, duration } = answer
  if (error !== null) {
    session.out.line(`connection/${connectionId} fails: ${error.message}`)
    process.exitCode = exitCodes.failed
    return
  }
  const tookMs = Number(duration?.seconds ?? 0) * 1_000 + (duration?.nanos ?? 0) / 1_000_000
  const version = serverVersion === '' ? '' : `, version ${serverVersion}`
  session.out.line(`connection/${connectionId} works (${Math.round(tookMs)} ms${version})`)
}

async function remove(
  session: Session,
  connectionId: string,
  options: DeleteOptions,
): Promise<void> {
  const { namespace } = session.settings
  const { requestId, ifExists: allowMissing = false } = options
  const request = { namespace, connectionId, allowMissing }
  await session.call('DeleteConnection', request, { requestId })
  session.out.line(`connection/${connectionId} deleted`)
}
