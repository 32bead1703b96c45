// Which host an attempt burdens, and what its end says of that host.
// Owns: names of hosts for the gates (delivery/circuit-breaker.ts).  Does not: count.

import { addressOf } from '#engine/shard/query/spec-part'
import type { AttemptRecord, FailureKind } from '#machine'
import type { HostSign } from './circuit-breaker.ts'

const knownMax = 4_096
const origins = new Map<string, string>()

/** What of a task says where it goes. */
export interface Addressed {
  readonly key: string
  readonly definition: { readonly spec: Uint8Array }
}

/**
 * The namespace, and the scheme, host and port of its target, or its broker; '' if there is none,
 * or none that can be read: its attempt says what is wrong with it. Namespaces have gates of their
 * own: what one of them is refused says nothing of the others.
 */
export function hostOfTask({ key, definition }: Addressed): string {
  const { connection, url } = addressOf(definition.spec)
  const host = connection === '' ? originOf(url) : `connection ${connection}`
  return host === '' ? '' : `${key.slice(0, key.indexOf('/'))}/${host}`
}

/** Everything up to the path: few of them, whatever the paths are. */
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

/** Of an attempt as it is on record, judged by its task's rules; absent: nobody knows any more. */
export function signOf(attempt: AttemptRecord | undefined): HostSign {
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

function signOfKind(kind: FailureKind): HostSign {
  if (['CONNECT', 'DNS', 'TLS', 'TIMEOUT'].includes(kind)) return 'SILENT'
  return ['HTTP_STATUS', 'BROKER'].includes(kind) ? 'ANSWERED' : 'NONE'
}
