// Secrets and credentials that a definition names: they are never exported, so elsewhere they have
// to be made first.
// Owns: which names are missing.  Does not: read secrets.

import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ConfigKind, Message } from './config-kinds.ts'

/** Fields that hold such a name, in whatever part of a definition. */
const references = { credential: 'credential', signingSecret: 'secret' } as const

/** Users choose what is in these. */
const maps: ReadonlySet<string> = new Set(['labels', 'metadata', 'headers', 'options'])

/** A sentence about each name that nothing has; each once. */
export function missingNames(
  table: ResourceReader,
  kind: ConfigKind,
  { message, namespace }: { readonly message: Message; readonly namespace: string },
): string[] {
  const found = new Set<string>()
  collect(message, (field, name) => {
    const of = references[field]
    if (table.get(of, `${namespace}/${name}`) !== undefined) return
    found.add(`names the ${of} "${name}", which is not there: make it with "schedctl ${of} create"`)
  })
  return kind.field === 'namespace' ? [] : [...found]
}

function collect(
  message: Message,
  tell: (field: keyof typeof references, name: string) => void,
): void {
  for (const [field, value] of Object.entries(message)) {
    if (typeof value === 'string' && value !== '' && field in references) {
      tell(field as keyof typeof references, value)
    }
    const isPart = typeof value === 'object' && value !== null && !(value instanceof Uint8Array)
    if (isPart && !maps.has(field)) collect(value as Message, tell)
  }
}
