// `client.connections`: the message brokers that nodes publish to.

import type { Calls } from '../calls/calls.ts'
import { invalidArgument } from '../base/errors.ts'
import { connectionOf } from '../generated/from-wire.ts'
import { connectionPaths, connectionToWire } from '../generated/to-wire.ts'
import type { BrokerConnection, ConnectionInput, ConnectionSettings } from '../generated/types.ts'
import type { CallOptions } from '../calls/options.ts'
import { ResourceCalls } from './resource-calls.ts'
import { definedKeys, maskOf, msOf } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions } from '../base/option-names.ts'
import { elsewhere } from '../base/shape.ts'
import { connectionFields } from '../generated/names.ts'

export interface ConnectionTest {
  /** The reason why the test failed, or undefined if it succeeded. */
  readonly error: string | undefined
  readonly durationMs: number
  /** The broker's version, or '' if the broker does not report it. */
  readonly serverVersion: string
}

export class ConnectionClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'Connection', BrokerConnection>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'Connection', connectionOf)
  }

  async create(input: ConnectionInput, options: CallOptions = {}): Promise<BrokerConnection> {
    checkOptions(input, connectionFields)
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.create(connectionToWire(input), options)
  }

  async get(connectionId: string, options: CallOptions = {}): Promise<BrokerConnection> {
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.get(connectionId, options)
  }

  /** Iterates over all connections, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<BrokerConnection, void, undefined> {
    checkOptions(options, this.resource.calls.callFields)
    yield* this.resource.all(options)
  }

  /** Changes only the given fields; with `etag`, only if the connection still has that etag. */
  async update(
    connectionId: string,
    changes: ConnectionSettings,
    options: CallOptions & { readonly etag?: string } = {},
  ): Promise<BrokerConnection> {
    checkOptions(options, { etag: elsewhere, ...this.resource.calls.callFields })
    const unknown = definedKeys(changes).find((name) => !(name in connectionPaths))
    if (unknown !== undefined) throw invalidArgument(unknown, 'can not be changed')
    const paths = maskOf(changes, connectionPaths)
    const connection = connectionToWire(changes)
    return await this.resource.update(connectionId, paths, connection, options)
  }

  /** Deletes a connection. The call fails while a task or a schedule uses it. */
  async delete(connectionId: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, this.resource.calls.callFields)
    await this.resource.deletePlainly(connectionId, options)
  }

  /**
   * Tests a connection. The node that handles the call connects to the broker, without publishing
   * anything.
   */
  async test(connectionId: string, options: CallOptions = {}): Promise<ConnectionTest> {
    checkOptions(options, this.resource.calls.callFields)
    const request = this.resource.identify(connectionId)
    const answer = await this.resource.calls.call('TestConnection', request, options)
    const { error, duration, serverVersion } = answer
    return { error: error?.message, durationMs: msOf(duration) ?? 0, serverVersion }
  }
}
