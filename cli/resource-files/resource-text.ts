// Serializes resources for `export`, with readable payloads, in the form that `apply` reads.

import { type MessageInputs, toJson } from '#proto'

/** Formats the resources as one YAML or JSON document with a `resources` list. */
export async function formatResources(
  resources: readonly MessageInputs['Resource'][],
  format: 'yaml' | 'json' | 'jsonl',
): Promise<string> {
  const json = resources.map((resource) => toJson('Resource', resource))
  // Import lazily, so that other commands do not load the YAML library.
  const { formatResourceDocument } = await import('./resource-documents.ts')
  return formatResourceDocument(json, format)
}
