// The standard calls of a resource in proto/resources.ts: create, get, list, update and delete.
// The public clients, such as `client.calendars`, give them their types and documentation.

import {
  type MessageInputs,
  type MessageOutputs,
  type ResourceName,
  type ResourceNames,
  resources,
} from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import type { ChangeOptions, NamespaceOptions } from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import type { MethodName } from '../calls/methods.ts'
import type { CallOptions } from '../calls/options.ts'

type Response = Readonly<Record<string, unknown>>

export class ResourceCalls<Name extends ResourceName, Result> {
  readonly calls: Calls
  private readonly name: ResourceName
  private readonly names: ResourceNames
  private readonly fromWire: (wire: MessageOutputs[Name]) => Result

  constructor(calls: Calls, name: Name, fromWire: (wire: MessageOutputs[Name]) => Result) {
    this.calls = calls
    this.name = name
    this.names = resources[name]
    this.fromWire = fromWire
  }

  /** Creates a resource. `more` holds any request fields other than the resource itself. */
  create(message: MessageInputs[Name], options: NamespaceOptions, more?: object): Promise<Result> {
    const resource = { ...this.calls.scope(options), ...(message as object) }
    return this.fetch('Create', { ...more, [this.names.field]: resource }, options)
  }

  get(id: string, options: NamespaceOptions): Promise<Result> {
    return this.fetch('Get', this.identify(id, options), options)
  }

  all(options: NamespaceOptions): AsyncGenerator<Result, void, undefined> {
    const { isOfCluster, listField } = this.names
    const request = isOfCluster ? {} : this.calls.scope(options)
    return this.calls.list(`List${this.name}s`, request, options, (page: object) =>
      ((page as Response)[listField] as MessageOutputs[Name][]).map(this.fromWire),
    )
  }

  /** Changes the fields in `paths` to their values in `message`. */
  update(
    id: string,
    paths: string[],
    message: MessageInputs[Name],
    options: ChangeOptions,
  ): Promise<Result> {
    const { etag = '' } = options
    const resource = { ...(message as object), ...this.identify(id, options), etag }
    return this.fetch('Update', { [this.names.field]: resource, updateMask: { paths } }, options)
  }

  async delete(
    id: string,
    options: ChangeOptions & { readonly allowMissing?: boolean },
  ): Promise<void> {
    const { etag = '', allowMissing = false } = options
    const request = { ...this.identify(id, options), etag, allowMissing }
    await this.calls.call(`Delete${this.name}`, request, options)
  }

  /**
   * Deletes a resource for the clients whose released `delete` has no `namespace`, `etag` or
   * `allowMissing` options.
   */
  async deletePlainly(id: string, options: CallOptions): Promise<void> {
    await this.calls.call(`Delete${this.name}`, this.identify(id), options)
  }

  /** The fields by which a request names one resource. */
  identify(id: string, options: NamespaceOptions = {}): { readonly namespace: string } {
    return { ...this.calls.scope(options), [this.names.idField]: id }
  }

  private async fetch(verb: string, request: object, options: CallOptions): Promise<Result> {
    const method = `${verb}${this.name}` as MethodName
    const response = (await this.calls.call(method, request, options)) as Response
    return this.fromWire(answered(response[this.names.field], method) as MessageOutputs[Name])
  }
}
