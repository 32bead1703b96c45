// `client.connections`: the message brokers that nodes publish to.

import type { Connection, Connection__Output } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import { invalidArgument } from './errors.ts'
import type { CallOptions } from './options.ts'
import {
  definedKeys,
  msOf,
  pick,
  type ResourceFields,
  resourceOf,
  shortName,
  wireEnum,
} from './wire-values.ts'

export type BrokerKind = 'RABBITMQ' | 'NATS' | 'REDIS' | 'KAFKA' | 'SQS'

export interface ConnectionInput {
  /** 1 to 100 of `[A-Za-z0-9_.-]`. */
  readonly connectionId: string
  readonly kind: BrokerKind
  /** `host:port`, tried in this order. */
  readonly addresses: readonly string[]
  /** Name of a credential of the namespace. Default: none. */
  readonly credential?: string
  /** Default false. */
  readonly tls?: boolean
  /** For example RabbitMQ's `vhost`; docs/guides/brokers.md lists all. */
  readonly options?: Readonly<Record<string, string>>
  readonly description?: string
}

export interface BrokerConnection extends Required<ConnectionInput>, ResourceFields {}

export interface ConnectionTest {
  /** Undefined if the test succeeded. */
  readonly error: string | undefined
  readonly durationMs: number
  /** Empty if the broker does not report it. */
  readonly serverVersion: string
}

type Changes = Partial<Omit<ConnectionInput, 'connectionId' | 'kind'>>

const changeable = ['addresses', 'credential', 'tls', 'options', 'description']

export class ConnectionClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  async create(input: ConnectionInput, options: CallOptions = {}): Promise<BrokerConnection> {
    const request = { connection: wireConnectionOf(input, this.calls.namespace) }
    return connectionOf(await this.calls.fetch('CreateConnection', 'connection', request, options))
  }

  async get(connectionId: string, options: CallOptions = {}): Promise<BrokerConnection> {
    const request = { namespace: this.calls.namespace, connectionId }
    return connectionOf(await this.calls.fetch('GetConnection', 'connection', request, options))
  }

  /** Iterates over all connections, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<BrokerConnection, void, undefined> {
    yield* this.calls.list(
      'ListConnections',
      { namespace: this.calls.namespace },
      options,
      (page) => page.connections.map(connectionOf),
    )
  }

  /** Changes only the given fields; with `etag`, only if the connection still has that etag. */
  async update(
    connectionId: string,
    changes: Changes,
    options: CallOptions & { readonly etag?: string } = {},
  ): Promise<BrokerConnection> {
    const paths = definedKeys(changes)
    const unknown = paths.find((name) => !changeable.includes(name))
    if (unknown !== undefined) throw invalidArgument(unknown, 'can not be changed')
    const wire = wireConnectionOf({ ...changes, connectionId }, this.calls.namespace)
    const request = { connection: { ...wire, etag: options.etag ?? '' }, updateMask: { paths } }
    return connectionOf(await this.calls.fetch('UpdateConnection', 'connection', request, options))
  }

  /** Refused while a task or a schedule uses it. */
  async delete(connectionId: string, options: CallOptions = {}): Promise<void> {
    await this.calls.call(
      'DeleteConnection',
      { namespace: this.calls.namespace, connectionId },
      options,
    )
  }

  /** Connects to the broker from the node that answers, and publishes nothing. */
  async test(connectionId: string, options: CallOptions = {}): Promise<ConnectionTest> {
    const request = { namespace: this.calls.namespace, connectionId }
    const answer = await this.calls.call('TestConnection', request, options)
    const { error, duration, serverVersion } = answer
    return { error: error?.message, durationMs: msOf(duration) ?? 0, serverVersion }
  }
}

export function wireConnectionOf(input: Partial<ConnectionInput>, namespace: string): Connection {
  const { connectionId = '', credential = '', tls = false, options = {}, description = '' } = input
  const kind = wireEnum('CONNECTION_KIND_', input.kind)
  const addresses = [...(input.addresses ?? [])]
  return { namespace, connectionId, kind, addresses, credential, tls, options, description }
}

function connectionOf(wire: Connection__Output): BrokerConnection {
  return {
    ...resourceOf(wire),
    ...pick(wire, 'connectionId', 'addresses', 'credential', 'tls', 'options'),
    kind: shortName('CONNECTION_KIND_', wire.kind),
  }
}
