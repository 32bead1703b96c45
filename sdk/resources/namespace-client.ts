// `client.namespaces`: tenants and their quotas.

import type { MessageInputs } from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import { answered, invalidArgument } from '../base/errors.ts'
import { namespaceOf, namespaceQuotasOf, namespaceUsageOf } from '../generated/from-wire.ts'
import {
  namespacePaths,
  namespaceQuotasPaths,
  namespaceToWire,
  retentionPolicyPaths,
} from '../generated/to-wire.ts'
import type {
  Namespace,
  NamespaceInput,
  NamespaceQuotas,
  NamespaceSettings,
  NamespaceUsage,
} from '../generated/types.ts'
import type { CallOptions } from '../calls/options.ts'
import { ResourceCalls } from './resource-calls.ts'
import { deepMaskOf, maskOf, unset } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, nested, toggle } from '../base/option-names.ts'
import { elsewhere } from '../base/shape.ts'
import { withQuotas } from '../base/zero-limits.ts'
import { namespaceQuotasFields, retentionPolicyFields } from '../generated/names.ts'

interface ChangeOptions extends CallOptions {
  /** Applies the change only if the namespace still has this etag. */
  readonly etag?: string
}

export class NamespaceClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'Namespace', Namespace>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'Namespace', namespaceOf)
  }

  create(input: NamespaceInput, options?: CallOptions): Promise<Namespace>
  /** Creates a namespace, with its name as a separate argument. */
  create(name: string, settings?: NamespaceSettings, options?: CallOptions): Promise<Namespace>
  async create(
    first: NamespaceInput | string,
    second: NamespaceSettings | CallOptions = {},
    third: CallOptions = {},
  ): Promise<Namespace> {
    const input = typeof first === 'string' ? { ...second, namespace: first } : first
    const options = typeof first === 'string' ? third : (second as CallOptions)
    checkOptions(options, this.resource.calls.callFields)
    if (typeof input.namespace !== 'string') {
      throw invalidArgument('namespace', "is needed: write create({ namespace: 'acme' })")
    }
    return await this.resource.create(toWireNamespace(input), options)
  }

  async get(namespace: string, options: CallOptions = {}): Promise<Namespace> {
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.get(namespace, options)
  }

  /** Iterates in name order, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<Namespace, void, undefined> {
    checkOptions(options, this.resource.calls.callFields)
    yield* this.resource.all(options)
  }

  /** Changes only the given fields, also inside `quotas`; `quotas: {}` removes all quotas. */
  async update(
    name: string,
    changes: NamespaceSettings,
    options: ChangeOptions = {},
  ): Promise<Namespace> {
    checkOptions(options, { etag: elsewhere, ...this.resource.calls.callFields })
    checkPolicies(changes)
    const parts = { quotas: namespaceQuotasPaths, retention: retentionPolicyPaths }
    const paths = deepMaskOf(changes, namespacePaths, parts)
    return await this.resource.update(name, paths, namespaceToWire(changes), options)
  }

  /** Deletes a namespace. The call fails unless the namespace is empty. */
  async delete(
    namespace: string,
    options: ChangeOptions & { readonly allowMissing?: boolean } = {},
  ): Promise<void> {
    checkOptions(options, {
      etag: elsewhere,
      allowMissing: toggle,
      ...this.resource.calls.callFields,
    })
    await this.resource.delete(namespace, options)
  }

  /** Returns the namespace's current usage together with its quotas. */
  async usage(
    namespace: string,
    options: CallOptions = {},
  ): Promise<{ readonly usage: NamespaceUsage; readonly quotas: NamespaceQuotas }> {
    checkOptions(options, this.resource.calls.callFields)
    const answer = await this.resource.calls.call('GetNamespaceUsage', { namespace }, options)
    const usage = answered(answer.usage, 'GetNamespaceUsage')
    const quotas = namespaceQuotasOf(answer.quotas ?? unset('NamespaceQuotas'))
    return { usage: namespaceUsageOf(usage), quotas }
  }
}

/** Converts a namespace to its API message, and throws on unknown fields. */
export function toWireNamespace(input: NamespaceInput): MessageInputs['Namespace'] {
  const { namespace, ...settings } = input
  maskOf(settings, namespacePaths)
  checkPolicies(settings)
  return { ...namespaceToWire(settings), namespace }
}

const checkQuotas = withQuotas(nested(namespaceQuotasFields))

function checkPolicies({ quotas, retention }: NamespaceSettings): void {
  checkQuotas(quotas, 'quotas')
  checkOptions(retention, retentionPolicyFields, 'retention')
}
