// Serializes resources for `export`, with readable payloads, in the form that `apply` reads.

import { Readable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { apiLimits, type MessageInputs, toJson } from '#proto'
import { type DocumentFormat, ResourceDocument } from './resource-documents.ts'

type Resource = MessageInputs['Resource']

/**
 * Formats the resources as one YAML or JSON document with a `resources` list. YAML takes about as
 * long to write as a node takes to export a resource, so we read ahead and do both at once.
 */
export async function formatResources(
  resources: Iterable<Resource> | AsyncIterable<Resource>,
  format: DocumentFormat,
): Promise<string> {
  const document = new ResourceDocument(format)
  const readAhead = Readable.from(resources, { highWaterMark: 2 * apiLimits.pageSizeDefault })
  for await (const resource of readAhead) {
    document.add(toJson('Resource', resource as Resource))
    // The request for the next page is sent, and its answer read, only when the event loop turns.
    await nextTurn()
  }
  return document.toString()
}
