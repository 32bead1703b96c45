// Secrets for the thread of webhooks: it gets those that its attempts name, before they do.
// Owns: what it was told.  Does not: open them (secrets/), or choose what an attempt proves
// (authentication.ts).

import type {
  OpenCredential,
  SecretSource,
  SigningKey,
} from '#engine/catalog/secrets/secret-source'
import { parseSigningKey } from '#engine/catalog/secrets/signing-key'
import type { WebhookAttempt } from '../attempt.ts'
import { defaultSecret } from './authentication.ts'
import type { SecretFact, Told } from './thread-messages.ts'

/** On the main thread: knows what the other one knows. */
export class SecretNews {
  private readonly source: SecretSource
  /** What was told last, by its identity; what there never was is not here. */
  private readonly told = new Map<string, unknown>()

  constructor(source: SecretSource) {
    this.source = source
  }

  /** What has changed since it was told, of what this attempt names. */
  of({ namespace, webhook }: WebhookAttempt): SecretFact[] {
    const news: SecretFact[] = []
    if (webhook.unsigned !== true) {
      const id = webhook.signingSecret || defaultSecret
      const name = `${namespace}/${id}`
      const found = lookUp(() => this.source.signingKeys(namespace, id))
      if (this.isNew(`keys ${name}`, found)) {
        const told = mapped(found, (keys) => keys.map((key) => key.text))
        news.push({ type: 'keys', name, told })
      }
    }
    const { credential: id = '' } = webhook
    if (id !== '') {
      const name = `${namespace}/${id}`
      const told = lookUp(() => this.source.credential(namespace, id))
      if (this.isNew(`credential ${name}`, told)) news.push({ type: 'credential', name, told })
    }
    return news
  }

  private isNew(name: string, found: Told<unknown>): boolean {
    const identity = found === undefined || 'value' in found ? found?.value : found.error
    if (this.told.get(name) === identity) return false
    if (identity === undefined) this.told.delete(name)
    else this.told.set(name, identity)
    return true
  }
}

function lookUp<Value>(read: () => Value | undefined): Told<Value> {
  try {
    const value = read()
    return value === undefined ? undefined : { value }
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) }
  }
}

function mapped<From, To>(found: Told<From>, map: (value: From) => To): Told<To> {
  return found === undefined || 'error' in found ? found : { value: map(found.value) }
}

/** In the thread of webhooks. */
export class ToldSecrets implements SecretSource {
  private readonly keys = new Map<string, Told<readonly SigningKey[]>>()
  private readonly credentials = new Map<string, Told<OpenCredential>>()

  learn(fact: SecretFact): void {
    const { name } = fact
    if (fact.type === 'credential') remember(this.credentials, name, fact.told)
    else
      remember(
        this.keys,
        name,
        mapped(fact.told, (texts) => texts.map(parseSigningKey)),
      )
  }

  signingKeys(namespace: string, id: string): readonly SigningKey[] | undefined {
    return valueOf(this.keys.get(`${namespace}/${id}`))
  }

  credential(namespace: string, id: string): OpenCredential | undefined {
    return valueOf(this.credentials.get(`${namespace}/${id}`))
  }
}

function remember<Value>(known: Map<string, Told<Value>>, name: string, told: Told<Value>): void {
  if (told === undefined) known.delete(name)
  else known.set(name, told)
}

function valueOf<Value>(told: Told<Value>): Value | undefined {
  if (told === undefined) return undefined
  if ('error' in told) throw new Error(told.error)
  return told.value
}
