// The files that "schedctl export" writes and "schedctl apply" reads, by the code of schedctl.
// It is bundled alone and loaded on demand, so other modules import only its types.

import {
  camelCase,
  documentOf,
  type MeantAt,
  resourcesWritten,
  SourceError,
  type Written,
} from '#cli/resource-documents'
import type { Message } from '../messages.ts'

/** The bundler puts in `meantByPath('Resource')` of proto/field-path.ts. */
declare const meantInResources: Readonly<Record<string, 'text' | 'json'>>

type Resource = Message<'Resource'>

/** The API splits a queue with many keys into neighbouring entries; a file has each once. */
export function fileOf(exported: readonly Resource[], format: 'yaml' | 'json'): string {
  const resources: Resource[] = []
  for (const resource of exported) {
    const last = resources.at(-1)
    const isSlice = last?.queue !== undefined && last.queue.queueId === resource.queue?.queueId
    const keys = [...(isSlice ? (resources.pop()?.keys ?? []) : []), ...(resource.keys ?? [])]
    resources.push({ ...resource, keys })
  }
  const sparse = JSON.parse(JSON.stringify({ resources }, withoutEmptyLists)) as { resources: [] }
  return `${documentOf(sparse.resources, format)}\n`
}

const withoutEmptyLists = (name: string, value: unknown): unknown =>
  Array.isArray(value) && value.length === 0 && name !== 'resources' ? undefined : value

/** Several files become the documents of one text. As in schedctl, no encoding is guessed. */
export async function textOf(files: readonly File[]): Promise<string> {
  const texts = files.map(async (file) => {
    const bytes = new Uint8Array(await file.arrayBuffer())
    const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2).join()]
    try {
      return new TextDecoder(encoding ?? 'utf-8', { fatal: true }).decode(bytes)
    } catch {
      throw new Error(`${file.name} is not UTF-8. Save it as UTF-8.`)
    }
  })
  return (await Promise.all(texts)).join('\n---\n')
}

/** As many as one call takes; schedctl applies more in parts. */
const resourcesMax = 1_000

/** Throws an Error that says what to do about text that is no such file. */
export function resourcesIn(text: string, meant = meantInResources): readonly Written[] {
  const written = read(text, meantBy(meant))
  if (written.length === 0) throw new Error('There is no resource in it.')
  if (written.length <= resourcesMax) return written
  throw new Error(`It has more than ${resourcesMax} resources. Apply it with the command below.`)
}

function read(text: string, meantAt: MeantAt): readonly Written[] {
  try {
    return resourcesWritten({ file: 'Line', text }, meantAt)
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    const exact = error.message.includes('more digits') ? exactJson(text) : undefined
    if (exact !== undefined) return exact.map((value) => ({ value, locationOf: (path) => path }))
    throw new Error(`Line ${error.line}: ${error.message}`, { cause: error })
  }
}

function meantBy(table: typeof meantInResources): MeantAt {
  return (path) => {
    const steps = path.map(camelCase)
    const upTo = (length: number): string => steps.slice(0, length).join('.')
    if (steps.some((_, at) => table[upTo(at + 1)] === 'json')) return 'json'
    return table[`${upTo(-1)}.*`] ?? table[steps.join('.')] ?? 'value'
  }
}

/** Where in the text the field of a violation is, such as `resources[2].queue.max_tasks`. */
export function placeOf(field: string, written: readonly Written[]): string {
  if (field.startsWith('prune')) return 'Delete what the file leaves out'
  const [, at, path = ''] = /^resources\[(\d+)\]\.?(.*)$/s.exec(field) ?? []
  return written[Number(at)]?.locationOf(path).replace(/^Line:(\d+) ?/, 'Line $1, ') ?? field
}

/** Undefined if the text is not JSON. */
function exactJson(text: string): Written['value'][] | undefined {
  try {
    const json = JSON.parse(text, keepingDigits) as { resources?: [] }
    return [json.resources ?? json].flat()
  } catch {
    return undefined
  }
}

/** A payload may hold an id of 19 digits, which a number of JavaScript would round. */
function keepingDigits(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value !== 'number') return value
  const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown }
  if (rawJSON !== undefined && context?.source !== undefined) return rawJSON(context.source)
  if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value
  throw new Error('it has a number with more digits than this browser keeps')
}
