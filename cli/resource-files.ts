// Reads the resource files of `schedctl apply`, and maps errors to their file and line.
// Does not: parse YAML (yaml-source.ts) or validate resources (the server does).

import { readFile } from 'node:fs/promises'
import { isMap, isSeq, type Node } from 'yaml'
import { fromJson, JsonProblems, meantAt, type MessageOutputs, readText } from '#proto'
import { errorMessage, UsageError } from './failure.ts'
import { camelCase, inputBytes } from './values.ts'
import { Source, SourceError } from './yaml-source.ts'

export interface FileResource {
  readonly resource: MessageOutputs['Resource']
  /** `a.yaml:12 schedule nightly: taskTemplate.payload`, for a path in either spelling. */
  readonly locationOf: (path: string) => string
}

interface Item {
  readonly file: string
  readonly source: Source
  readonly node: Node
}

interface Problem {
  readonly location: string
  readonly description: string
}

const kinds = ['queue', 'calendar', 'connection', 'schedule', 'namespace', 'rule'] as const
/** More errors than this would bury the first one. */
const problemsShownMax = 10

/** Returns the resources in file order. Throws a UsageError that locates every error. */
export async function readResources(files: readonly string[]): Promise<FileResource[]> {
  const found: FileResource[] = []
  const wrong: Problem[] = []
  for (const file of files) {
    for (const item of itemsOf(file, await textOf(file))) {
      const locationOf = (path: string): string => locationIn(item, path)
      try {
        const value = item.source.valueOf(item.node, [], (path) => meantAt('Resource', path))
        found.push({ resource: fromJson('Resource', value, { refuseWords: true }), locationOf })
      } catch (error) {
        if (error instanceof SourceError)
          throw unreadable(`${nameOf(file)}:${error.line}`, error.message)
        if (!(error instanceof JsonProblems)) throw error
        for (const { field, description } of error.problems) {
          wrong.push({ location: locationOf(field), description })
        }
      }
    }
  }
  if (wrong.length > 0) throw problemsError(wrong)
  if (found.length === 0) throw unreadable(files.map(nameOf).join(', '), 'it holds no resource')
  return found
}

export function problemsError(wrong: readonly Problem[]): UsageError {
  const [first, ...others] = wrong.map(({ location, description }) => `${location}: ${description}`)
  const shown = others.slice(0, problemsShownMax)
  const rest = others.length - shown.length
  const more = [...shown, ...(rest > 0 ? [`and ${rest} more`] : [])].join('\n       ')
  return new UsageError(
    first ?? '',
    more === '' ? 'nothing was changed' : `nothing was changed; further errors:\n       ${more}`,
    'correct the file; "schedctl export" prints what one looks like',
  )
}

const nameOf = (file: string): string => (file === '-' ? 'stdin' : file)

async function textOf(file: string): Promise<string> {
  let bytes: Uint8Array
  try {
    bytes = file === '-' ? await inputBytes('-', '--file') : await readFile(file)
  } catch (error) {
    const why = errorMessage(error)
    throw unreadable(
      nameOf(file),
      why.startsWith('EISDIR') ? 'it is a directory: name its files' : why,
    )
  }
  const text = readText(bytes)
  if (!text.ok) throw unreadable(nameOf(file), text.wrong, text.mend)
  return text.value
}

function unreadable(where: string, why: string, remedy?: string): UsageError {
  const printed = '"schedctl export" prints what such a file looks like'
  return new UsageError(`${where} cannot be applied`, why, remedy ?? printed)
}

/** A document is a list, has a `resources` key, or is a single resource. */
function itemsOf(file: string, text: string): Item[] {
  try {
    return Source.allOf(text).flatMap((source) =>
      nodesOf(source).map((node) => ({ file: nameOf(file), source, node })),
    )
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    throw unreadable(`${nameOf(file)}:${error.line}`, error.message)
  }
}

function nodesOf(source: Source): readonly Node[] {
  const { root } = source
  if (isSeq(root)) return root.items as Node[]
  const refuse = (why: string, at: Node = root): never => {
    throw new SourceError(source.lineOf(at), why)
  }
  if (!isMap(root)) return refuse('a document must be a list or have "resources"')
  const members = source.membersOf(root)
  const isOne = [...members.keys()].some((name) => (kinds as readonly string[]).includes(name))
  const resources = members.get('resources')
  if (isOne && resources === undefined) return [root]
  if (resources === undefined) return refuse('a document must be a list or have "resources"')
  // `x-…` keys hold the user's YAML anchors.
  const other = [...members].find(([name]) => name !== 'resources' && !name.startsWith('x-'))
  if (other !== undefined) refuse(`"${other[0]}" is next to "resources", not in it`, other[1].key)
  const list = source.resolved(resources.value)
  if (isSeq(list)) return list.items as Node[]
  return list === null
    ? []
    : refuse('"resources" is not a list: start each item with "-"', resources.key)
}

/** The line of the deepest existing part of the path, with names spelled as in the file. */
function locationIn({ file, source, node }: Item, path: string): string {
  const steps = stepsOf(path)
  const names: string[] = []
  let at: Node | null = node
  let within: Node | null = source.resolved(node)
  for (const step of steps) {
    const member = isMap(within)
      ? [...source.membersOf(within)].find(([name]) => plain(name) === plain(step))
      : undefined
    const item = isSeq(within) ? (within.items[Number(step)] as Node | undefined) : undefined
    names.push(member?.[0] ?? camelCase(step))
    at = member?.[1].key ?? item ?? at
    const next = member === undefined ? item : member[1].value
    within = next === undefined ? null : source.resolved(next)
  }
  const kind = kindOf({ source, node })
  const what = kind === undefined ? '' : ` ${kind} ${idIn({ source, node }, kind)}`.trimEnd()
  const rest = (names[0] === kind ? names.slice(1) : names).reduce(joined, '')
  return `${file}:${source.lineOf(at)}${what}${rest === '' ? '' : `: ${rest}`}`
}

function kindOf({ source, node }: Pick<Item, 'source' | 'node'>): string | undefined {
  const found = source.resolved(node)
  return isMap(found) ? kinds.find((kind) => source.membersOf(found).has(kind)) : undefined
}

/** `a.b[0]["c.d"]` → a, b, 0, c.d */
function stepsOf(path: string): string[] {
  return [...path.matchAll(/\["((?:[^"\\]|\\.)*)"\]|([^.[\]]+)/g)].map(
    ([, key, name]) => key ?? name ?? '',
  )
}

const plain = (name: string): string => name.replaceAll('_', '').toLowerCase()

function joined(path: string, name: string): string {
  if (/^\d+$/.test(name)) return `${path}[${name}]`
  return path === '' ? name : `${path}.${name}`
}

function idIn({ source, node }: Pick<Item, 'source' | 'node'>, kind: string): string {
  const value = source.valueOf(node, [], () => 'text') as Readonly<Record<string, unknown>>
  const of = value[kind] as Readonly<Record<string, unknown>> | null
  const names = kind === 'namespace' ? ['namespace'] : [`${kind}Id`, `${kind}_id`]
  const id = names.map((name) => of?.[name]).find((each) => each !== undefined)
  return typeof id === 'string' ? id : ''
}
