// `schedctl connection …`: create, update, get, list, delete, test.

import { clearOption, withCleared } from '../options/clear-option.ts'
import { clearable, command, type Options, repeatable, required } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { assertChanges, flags, pathsOf } from '../options/request-options.ts'
import { mapOf } from '../input/name-value-pairs.ts'
import { connectionKind } from '../views/resource-kinds.ts'
import { msOf } from '../input/times.ts'
import { kebabCase, parseName, withoutUndefined } from '../input/values.ts'

export const brokerKinds = ['RABBITMQ', 'NATS', 'REDIS', 'KAFKA', 'SQS'] as const

const definitionOptions = {
  '--address <host:port>': repeatable('broker address'),
  '--credential <name>': clearable('credential to authenticate with'),
  '--tls': 'connect with TLS',
  '--no-tls': 'connect without TLS',
  '--option <name=value>': repeatable('broker option, for example vhost=/billing'),
  ...flags.description,
  ...flags.requestId,
}

export const clearedOfConnection = { of: 'a connection', paths: { option: 'options' } }

export const connectionCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a connection',
    options: {
      '--kind <kind>': required(brokerKinds.map(kebabCase).join(', ')),
      ...definitionOptions,
    },
    examples: ['connection create orders --kind rabbitmq --address mq.internal:5672'],
    async run({ write, done, namespace }, options, connectionId) {
      const kind = `CONNECTION_KIND_${parseName(options.kind, '--kind', brokerKinds)}` as const
      const connection = { ...definitionOf(options), namespace, connectionId, kind }
      const response = await write('CreateConnection', { connection })
      await done(connectionKind, response.connection, `connection/${connectionId} created`)
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a connection',
    options: { ...definitionOptions, ...clearOption('option'), ...flags.etag },
    async run({ write, done, namespace }, options, connectionId) {
      const changes = definitionOf(options)
      const paths = withCleared(pathsOf(changes), options.clear, clearedOfConnection)
      assertChanges(paths, '--address')
      const connection = { ...changes, namespace, connectionId, etag: options.etag ?? '' }
      const response = await write('UpdateConnection', { connection, updateMask: { paths } })
      const summary = `connection/${connectionId} changed: ${paths.join(', ')}`
      await done(connectionKind, response.connection, summary)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a connection',
    async run({ call, show, namespace }, _, connectionId) {
      const { connection } = await call('GetConnection', { namespace, connectionId })
      await show(connectionKind, connection)
    },
  }),
  command({
    usage: 'list',
    summary: 'list connections',
    run: ({ list, namespace }) =>
      list(connectionKind, 'ListConnections', 'connections', { namespace }),
  }),
  command({
    usage: 'test <id>',
    summary: 'connect to the broker from a node without publishing',
    async run({ call, out, namespace }, _, connectionId) {
      const request = { namespace, connectionId }
      const { error, serverVersion, duration } = await call('TestConnection', request)
      if (error !== null) {
        out.line(`connection/${connectionId} fails: ${error.message}`)
        process.exitCode = exitCodes.failed
        return
      }
      const version = serverVersion === '' ? '' : `, version ${serverVersion}`
      out.line(`connection/${connectionId} works (${Math.round(msOf(duration))} ms${version})`)
    },
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete an unused connection',
    options: { ...flags.ifExists, ...flags.requestId },
    async run({ write, out, namespace }, { ifExists = false }, connectionId) {
      await write('DeleteConnection', { namespace, connectionId, allowMissing: ifExists })
      out.line(`connection/${connectionId} deleted`)
    },
  }),
]

function definitionOf(given: Options<typeof definitionOptions>) {
  const { address: addresses, credential, tls, description } = given
  const options = mapOf(given.option, '--option')
  return withoutUndefined({ addresses, credential, tls, options, description })
}
