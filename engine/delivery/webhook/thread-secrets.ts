// Mirrors secrets to the webhook thread: each is sent ahead of the first attempt that needs it.

import type {
  DecryptedCredential,
  SecretSource,
  SigningKey,
} from '#engine/catalog/secrets/secret-source'
import { parseSigningKey } from '#engine/catalog/secrets/signing-key'
import { joinKey } from '#engine/machine/qualified-name'
import type { ExpectedWebhook } from '../attempt.ts'
import { defaultSecret } from './authentication.ts'
import type { Lookup, SecretUpdate } from './thread-messages.ts'

/** Runs on the main thread and tracks which secrets the webhook thread has. */
export class SecretSender {
  private readonly source: SecretSource
  /** The value last sent for each existing secret, compared by identity. */
  private readonly sent = new Map<string, unknown>()
  private readonly updates: SecretUpdate[] = []

  constructor(source: SecretSource) {
    this.source = source
  }

  /** Takes the updates that have been collected, for the next message. */
  take(): SecretUpdate[] {
    return this.updates.splice(0)
  }

  /** Collects the attempt's secrets that have changed since they were last sent. */
  collect({ namespace, webhook }: ExpectedWebhook): void {
    const { updates } = this
    if (webhook.unsigned !== true) {
      const id = webhook.signingSecret || defaultSecret
      const name = joinKey(namespace, id)
      const found = lookUp(() => this.source.signingKeys(namespace, id))
      if (this.isNew(`keys ${name}`, found)) {
        const lookup = mapLookup(found, (keys) => keys.map((key) => key.text))
        updates.push({ type: 'keys', namespace, id, lookup })
      }
    }
    const { credential: id = '' } = webhook
    if (id !== '') {
      const name = joinKey(namespace, id)
      const lookup = lookUp(() => this.source.credential(namespace, id))
      if (this.isNew(`credential ${name}`, lookup))
        updates.push({ type: 'credential', namespace, id, lookup })
    }
  }

  private isNew(name: string, found: Lookup<unknown>): boolean {
    const identity = found === undefined || 'value' in found ? found?.value : found.error
    if (this.sent.get(name) === identity) return false
    if (identity === undefined) this.sent.delete(name)
    else this.sent.set(name, identity)
    return true
  }
}

function lookUp<Value>(read: () => Value | undefined): Lookup<Value> {
  try {
    const value = read()
    return value === undefined ? undefined : { value }
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) }
  }
}

function mapLookup<From, To>(found: Lookup<From>, map: (value: From) => To): Lookup<To> {
  return found === undefined || 'error' in found ? found : { value: map(found.value) }
}

/** Secrets by namespace and id. A joined key would have to be built and hashed for each attempt. */
type SecretTable<Value> = Map<string, Map<string, Lookup<Value>>>

/** The webhook thread's copy of the secrets. */
export class ReceivedSecrets implements SecretSource {
  private readonly keys: SecretTable<readonly SigningKey[]> = new Map()
  private readonly credentials: SecretTable<DecryptedCredential> = new Map()

  applyUpdate(update: SecretUpdate): void {
    if (update.type === 'credential') remember(this.credentials, update, update.lookup)
    else {
      const keys = mapLookup(update.lookup, (texts) => texts.map(parseSigningKey))
      remember(this.keys, update, keys)
    }
  }

  signingKeys(namespace: string, id: string): readonly SigningKey[] | undefined {
    return unwrapLookup(this.keys.get(namespace)?.get(id))
  }

  credential(namespace: string, id: string): DecryptedCredential | undefined {
    return unwrapLookup(this.credentials.get(namespace)?.get(id))
  }
}

function remember<Value>(
  table: SecretTable<Value>,
  { namespace, id }: SecretUpdate,
  lookup: Lookup<Value>,
): void {
  const known = table.get(namespace) ?? new Map<string, Lookup<Value>>()
  if (lookup === undefined) known.delete(id)
  else known.set(id, lookup)
  if (known.size === 0) table.delete(namespace)
  else table.set(namespace, known)
}

function unwrapLookup<Value>(lookup: Lookup<Value>): Value | undefined {
  if (lookup === undefined) return undefined
  if ('error' in lookup) throw new Error(lookup.error)
  return lookup.value
}
