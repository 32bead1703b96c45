// Reads the resource files of `schedctl apply`, and maps errors to their file and line.
// resource-documents.ts parses the text, and the server validates the resources.

import { readFile } from 'node:fs/promises'
import { fromJson, JsonProblems, findValueKind, type MessageOutputs } from '#proto'
import { readText } from '#proto/text'
import { errorMessage, UsageError } from '../process/failure.ts'
import {
  findRefusedDoubts,
  parseResources,
  SourceError,
  type ParsedResource,
} from './resource-documents.ts'
import { readInputBytes } from '../input/values.ts'

export interface FileResource {
  readonly resource: MessageOutputs['Resource']
  readonly locationOf: ParsedResource['locationOf']
  readonly doubts: ParsedResource['doubts']
  readonly fileName: string
}

interface Problem {
  readonly location: string
  readonly description: string
}

/** More errors than this would bury the first one. */
const problemsShownMax = 10

/** A file becomes one string, which V8 limits to 512 MiB. */
const fileBytesMax = 500 << 20

/** Returns the resources in file order. Throws a UsageError that locates every error. */
export async function readResources(files: readonly string[]): Promise<FileResource[]> {
  const found: FileResource[] = []
  const wrong: Problem[] = []
  const read = ({ value, locationOf, doubts }: ParsedResource, fileName: string): void => {
    try {
      const resource = fromJson('Resource', value, { refuseWords: true })
      found.push({ resource, locationOf, doubts, fileName })
    } catch (error) {
      if (!(error instanceof JsonProblems)) throw error
      for (const { field, description } of error.problems) {
        // Finding a location is slow, so skip it for errors that will not be shown.
        const location = wrong.length > problemsShownMax ? '' : locationOf(field)
        wrong.push({ location, description })
      }
    }
  }
  for (const file of files) {
    for (const written of parseFile(file, await readFileText(file)))
      read(written, formatFileName(file))
  }
  if (wrong.length > 0) throw problemsError(wrong)
  if (found.length === 0)
    throw unreadableFileError(files.map(formatFileName).join(', '), 'it holds no resource')
  return found
}

/** `planned` is the outcome of a dry run, which has one change for each resource, in order. */
export function refuseDoubts(
  given: readonly FileResource[],
  planned: readonly MessageOutputs['ResourceChange'][],
): void {
  const wrong = given.flatMap(({ doubts, fileName }, at) =>
    findRefusedDoubts(doubts, planned[at]).map(({ line, description }) => ({
      location: `${fileName}:${line}`,
      description,
    })),
  )
  if (wrong.length > 0) throw problemsError(wrong)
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

const formatFileName = (file: string): string => (file === '-' ? 'stdin' : file)

async function readFileText(file: string): Promise<string> {
  let bytes: Uint8Array
  try {
    bytes = file === '-' ? await readInputBytes('-', '--file') : await readFile(file)
  } catch (error) {
    const why = errorMessage(error)
    throw unreadableFileError(
      formatFileName(file),
      why.startsWith('EISDIR') ? 'it is a directory: name its files' : why,
    )
  }
  if (bytes.length > fileBytesMax) {
    const why = `it is larger than ${fileBytesMax >> 20} MiB`
    throw unreadableFileError(formatFileName(file), why, 'split it into several files')
  }
  const text = readText(bytes)
  if (!text.ok) throw unreadableFileError(formatFileName(file), text.wrong, text.howToFix)
  return text.value
}

function unreadableFileError(where: string, why: string, remedy?: string): UsageError {
  const printed = '"schedctl export" prints what such a file looks like'
  return new UsageError(`${where} cannot be applied`, why, remedy ?? printed)
}

function parseFile(file: string, text: string): ParsedResource[] {
  try {
    return parseResources({ file: formatFileName(file), text }, (path) =>
      findValueKind('Resource', path),
    )
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    throw unreadableFileError(`${formatFileName(file)}:${error.line}`, error.message)
  }
}
