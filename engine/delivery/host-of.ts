// Maps a task to its circuit breaker, and an attempt's outcome to a health signal for it.

import { addressOf } from '#engine/shard/codec/spec-parts'
import { type AttemptRecord, type FailureKind, joinKey, namespaceOf } from '#machine'
import type { HostSignal } from './circuit-breaker.ts'

const knownMax = 4_096
const origins = new Map<string, string>()

/** The fields of a task that determine its host. */
export interface Addressed {
  readonly key: string
  readonly definition: { readonly spec: Uint8Array }
}

/**
 * The breaker's name: the namespace plus the target's origin or broker connection. '' if there is
 * no valid one, which the attempt reports. A host may throttle one namespace and not others.
 */
export function hostOfTask({ key, definition }: Addressed): string {
  const { connection, url } = addressOf(definition.spec)
  return nameOf(namespaceOf(key), connection === '' ? originOf(url) : `connection ${connection}`)
}

/** The same name, from a webhook's URL. */
export function hostOfUrl(namespace: string, url: string): string {
  return nameOf(namespace, originOf(url))
}

function nameOf(namespace: string, host: string): string {
  if (host !== last.host || namespace !== last.namespace) {
    last = { host, namespace, name: host === '' ? '' : joinKey(namespace, host) }
  }
  return last.name
}

/** The name is the key of several maps, and a new string would be joined and hashed again. */
let last = { host: '', namespace: '', name: '' }

/** The cache key omits the path, so that there are few distinct keys. */
const beforePath = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i

function originOf(url: string): string {
  const address = beforePath.exec(url)?.[0] ?? url
  const known = origins.get(address)
  if (known !== undefined) return known
  if (origins.size >= knownMax) origins.clear()
  const origin = URL.parse(address)?.origin ?? ''
  origins.set(address, origin)
  return origin
}

/** Takes the attempt as recorded, after the retry rules; undefined if the record is gone. */
export function signalOf(attempt: AttemptRecord | undefined): HostSignal {
  switch (attempt?.outcome) {
    case 'SUCCEEDED':
      return 'ANSWERED'
    case 'TARGET_DISABLED':
      return attempt.status > 0 ? 'ANSWERED' : 'NONE'
    case 'THROTTLED':
      return 'THROTTLED'
    case 'TIMED_OUT':
    case 'BROKEN_OFF':
      return 'SILENT'
    case 'FAILED_RETRYABLE':
    case 'FAILED_PERMANENT':
      return signOfKind(attempt.details?.kind ?? 'NONE')
    default:
      return 'NONE'
  }
}

function signOfKind(kind: FailureKind): HostSignal {
  if (['CONNECT', 'DNS', 'TLS', 'TIMEOUT'].includes(kind)) return 'SILENT'
  return ['HTTP_STATUS', 'BROKER'].includes(kind) ? 'ANSWERED' : 'NONE'
}
