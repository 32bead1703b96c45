// Reads and writes the files of `schedctl export` and `schedctl apply`, using the same code as
// schedctl. This module is bundled separately and loaded on demand, so other modules may import
// only its types.

import {
  camelCase,
  findRefusedDoubts,
  formatResourceDocument,
  type MeantAt,
  parseResources,
  SourceError,
  type ParsedResource,
} from '#cli/resource-documents'
import { readText } from '#proto/text'
import type { Message } from '#web/messages'

/**
 * Maps field paths to whether their values are read as text or as JSON. The bundler computes it
 * from proto/field-path.ts and inlines it.
 */
declare const meantInResources: Readonly<Record<string, 'text' | 'json'>>

type Resource = Message<'Resource'>

/**
 * Formats exported resources as a file. The API splits a queue with many keys into several
 * consecutive entries, which this merges into one.
 */
export function formatResourceFile(exported: readonly Resource[], format: 'yaml' | 'json'): string {
  const resources: Resource[] = []
  for (const resource of exported) {
    const last = resources.at(-1)
    const isSlice = last?.queue !== undefined && last.queue.queueId === resource.queue?.queueId
    const keys = [...(isSlice ? (resources.pop()?.keys ?? []) : []), ...(resource.keys ?? [])]
    resources.push({ ...resource, keys })
  }
  const sparse = JSON.parse(JSON.stringify({ resources }, withoutEmptyLists)) as { resources: [] }
  return `${formatResourceDocument(sparse.resources, format)}\n`
}

const withoutEmptyLists = (name: string, value: unknown): unknown =>
  Array.isArray(value) && value.length === 0 && name !== 'resources' ? undefined : value

/** Reads files and joins them into one multi-document YAML text. */
export async function readFiles(files: readonly File[]): Promise<string> {
  const texts = files.map(async (file) => {
    const text = readText(new Uint8Array(await file.arrayBuffer()))
    if (!text.ok) throw new Error(`${file.name} cannot be read: ${text.wrong}; ${text.howToFix}`)
    return text.value
  })
  return (await Promise.all(texts)).join('\n---\n')
}

/**
 * The API's limit for one call. schedctl can apply more, because it splits them over several calls.
 */
const resourcesMax = 1_000

/**
 * Parses the resources in a text. If the text is invalid, it throws an error for the user to read.
 */
export function resourcesIn(text: string, meant = meantInResources): readonly ParsedResource[] {
  const written = read(text, createFieldTypeLookup(meant))
  if (written.length === 0) throw new Error('There is no resource in it.')
  if (written.length <= resourcesMax) return written
  throw new Error(`It has more than ${resourcesMax} resources. Apply it with the command below.`)
}

function read(text: string, meantAt: MeantAt): readonly ParsedResource[] {
  try {
    return parseResources({ file: 'Line', text }, meantAt)
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    throw new Error(`Line ${error.line}: ${error.message}`, { cause: error })
  }
}

function createFieldTypeLookup(table: typeof meantInResources): MeantAt {
  return (path) => {
    const steps = path.map(camelCase)
    const upTo = (length: number): string => steps.slice(0, length).join('.')
    if (steps.some((_, at) => table[upTo(at + 1)] === 'json')) return 'json'
    return table[`${upTo(-1)}.*`] ?? table[steps.join('.')] ?? 'value'
  }
}

/**
 * Converts the field path of a validation error, such as `resources[2].queue.max_tasks`, to a
 * position in the text.
 */
export function placeOf(field: string, written: readonly ParsedResource[]): string {
  if (field.startsWith('prune')) return 'Delete what the file leaves out'
  const [, at, path = ''] = /^resources\[(\d+)\]\.?(.*)$/s.exec(field) ?? []
  return written[Number(at)]?.locationOf(path).replace(/^Line:(\d+) ?/, 'Line $1, ') ?? field
}

/** Throws if the changes, one for each resource, would store a value that was not meant. */
export function refuseDoubts(
  written: readonly ParsedResource[],
  changes: readonly Message<'ResourceChange'>[],
): void {
  const refused = written.flatMap(({ doubts }, at) => findRefusedDoubts(doubts, changes[at]))
  const lines = refused.map(({ line, description }) => `Line ${line}: ${description}`)
  if (lines.length > 0) throw new Error(lines.join('\n'))
}
