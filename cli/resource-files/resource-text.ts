// Serializes resources for `export`, with readable payloads, in the form that `apply` reads.

import { type MessageInputs, toJson } from '#proto'

/** `resources:` with all of them, as YAML or JSON. */
export async function textOfResources(
  resources: readonly MessageInputs['Resource'][],
  format: 'yaml' | 'json' | 'jsonl',
): Promise<string> {
  const json = resources.map((resource) => toJson('Resource', resource))
  // Only these commands need the YAML library.
  const { documentOf } = await import('./resource-documents.ts')
  return documentOf(json, format)
}
