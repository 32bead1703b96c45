// The replicated record of the input forms that a job's producers have used (input-form.ts). It
// tells a deploy, whose workers are worth waiting for, from a lasting difference between two
// schemas. If each leader kept this in memory, the wait would begin again in every shard and after
// every election.

import { memoized } from '#engine/kernel/caches'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceRecord } from './resource-table.ts'

/** The language of one of our clients, or '' for any other program. */
export type Language = 'node' | 'python' | 'go' | ''

/** These fields are stored as JSON, so they must not be renamed. */
export interface SeenForm {
  readonly form: string
  readonly language: Language
  readonly firstMs: number
}

/** A job's oldest form is forgotten beyond this count, and is new again if it comes back. */
const formsPerJobMax = 12

/** `client` is a `User-Agent` header, or the version that a streaming worker has named. */
export function detectLanguage(client: string): Language {
  if (client.startsWith('@schedd/client')) return 'node'
  if (client.startsWith('schedd-python/')) return 'python'
  return client.startsWith('schedd-go/') ? 'go' : ''
}

const decode = memoized(
  ({ value }: ResourceRecord) => JSON.parse(Buffer.from(value).toString()) as readonly SeenForm[],
)

/** Lists the forms of the job `namespace/name`, the oldest first. */
export function listSeenForms(table: ResourceReader, jobKey: string): readonly SeenForm[] {
  const record = table.get('seenForms', jobKey)
  return record === undefined ? [] : decode(record)
}

export function encodeSeenForms(forms: readonly SeenForm[]): Uint8Array {
  return Buffer.from(JSON.stringify(forms.slice(-formsPerJobMax)))
}

/**
 * Returns when the deploy began that may bring the form to a worker of this language. The result is
 * 0 if the form is no sign of a deploy, and Infinity if it has not been recorded.
 *
 * A task does not name its producer's application. But an application is written in one language,
 * so a producer in another language is deployed separately, and only a change of its form counts.
 */
export function findDeployTime(seen: readonly SeenForm[], form: string, worker: Language): number {
  const uses = seen.filter((one) => one.form === form)
  if (uses.length === 0) return Infinity
  const deploy = uses.find((use) => {
    const isForeign = worker !== '' && use.language !== '' && use.language !== worker
    return !isForeign || use !== seen.find(({ language }) => language === use.language)
  })
  return deploy?.firstMs ?? 0
}
