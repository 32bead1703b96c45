// `client.connections`: the message brokers that nodes publish to.

import type { Connection } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import { invalidArgument } from './errors.ts'
import { connectionOf } from './generated/from-wire.ts'
import { connectionPaths, connectionToWire } from './generated/to-wire.ts'
import type { BrokerConnection, ConnectionInput, ConnectionSettings } from './generated/types.ts'
import type { CallOptions } from './options.ts'
import { definedKeys, maskOf, msOf } from './wire-values.ts'

export interface ConnectionTest {
  /** Undefined if the test succeeded. */
  readonly error: string | undefined
  readonly durationMs: number
  /** Empty if the broker does not report it. */
  readonly serverVersion: string
}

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
    changes: ConnectionSettings,
    options: CallOptions & { readonly etag?: string } = {},
  ): Promise<BrokerConnection> {
    const unknown = definedKeys(changes).find((name) => !(name in connectionPaths))
    if (unknown !== undefined) throw invalidArgument(unknown, 'can not be changed')
    const paths = maskOf(changes, connectionPaths)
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
  return { ...connectionToWire(input), namespace }
}
