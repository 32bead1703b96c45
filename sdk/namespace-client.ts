// `client.namespaces`: tenants and their quotas.

import type { MessageInputs } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import { answered, invalidArgument } from './errors.ts'
import { namespaceOf, namespaceQuotasOf, namespaceUsageOf } from './generated/from-wire.ts'
import { namespacePaths, namespaceToWire } from './generated/to-wire.ts'
import type {
  Namespace,
  NamespaceInput,
  NamespaceQuotas,
  NamespaceSettings,
  NamespaceUsage,
} from './generated/types.ts'
import type { CallOptions } from './options.ts'
import { maskOf, unset } from './wire-values.ts'

interface ChangeOptions extends CallOptions {
  /** Applies the change only if the namespace still has this etag. */
  readonly etag?: string
}

export class NamespaceClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  create(input: NamespaceInput, options?: CallOptions): Promise<Namespace>
  /** The same, with the name first. */
  create(name: string, settings?: NamespaceSettings, options?: CallOptions): Promise<Namespace>
  async create(
    first: NamespaceInput | string,
    second: NamespaceSettings | CallOptions = {},
    third: CallOptions = {},
  ): Promise<Namespace> {
    const { namespace: name, ...settings } =
      typeof first === 'string' ? { ...second, namespace: first } : first
    const options = typeof first === 'string' ? third : (second as CallOptions)
    if (typeof name !== 'string') {
      throw invalidArgument('namespace', "is needed: write create({ namespace: 'acme' })")
    }
    const request = { namespace: { ...wireNamespaceOf(settings).namespace, namespace: name } }
    return namespaceOf(await this.calls.fetch('CreateNamespace', 'namespace', request, options))
  }

  async get(namespace: string, options: CallOptions = {}): Promise<Namespace> {
    return namespaceOf(await this.calls.fetch('GetNamespace', 'namespace', { namespace }, options))
  }

  /** Iterates in name order, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<Namespace, void, undefined> {
    yield* this.calls.list('ListNamespaces', {}, options, (page) =>
      page.namespaces.map(namespaceOf),
    )
  }

  /** Changes only the given fields; `quotas` is replaced as a whole. */
  async update(
    name: string,
    changes: NamespaceSettings,
    options: ChangeOptions = {},
  ): Promise<Namespace> {
    const { namespace: wire, paths } = wireNamespaceOf(changes)
    const namespace = { ...wire, namespace: name, etag: options.etag ?? '' }
    const request = { namespace, updateMask: { paths } }
    return namespaceOf(await this.calls.fetch('UpdateNamespace', 'namespace', request, options))
  }

  /** Refused if it is not empty. */
  async delete(
    namespace: string,
    options: ChangeOptions & { readonly allowMissing?: boolean } = {},
  ): Promise<void> {
    const { etag = '', allowMissing = false } = options
    await this.calls.call('DeleteNamespace', { namespace, etag, allowMissing }, options)
  }

  /** The current usage, beside the quotas. */
  async usage(
    namespace: string,
    options: CallOptions = {},
  ): Promise<{ readonly usage: NamespaceUsage; readonly quotas: NamespaceQuotas }> {
    const answer = await this.calls.call('GetNamespaceUsage', { namespace }, options)
    const usage = answered(answer.usage, 'GetNamespaceUsage')
    const quotas = namespaceQuotasOf(answer.quotas ?? unset('NamespaceQuotas'))
    return { usage: namespaceUsageOf(usage), quotas }
  }
}

/** The message and its update mask. */
export function wireNamespaceOf(settings: NamespaceSettings): {
  readonly namespace: MessageInputs['Namespace']
  readonly paths: string[]
} {
  return { paths: maskOf(settings, namespacePaths), namespace: namespaceToWire(settings) }
}
