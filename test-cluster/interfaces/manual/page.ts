// Parses a page of the manual into steps, which steps.ts runs. A step is a code block together with
// the markers (HTML comments) above it. README.md in this folder describes the markers.

import { globSync } from 'node:fs'
import { join } from 'node:path'

export const root = join(import.meta.dirname, '../../..')

/** Contributors' pages are left out: their commands are the test suites themselves. */
export function manualPages(): string[] {
  const patterns = [
    'README.md',
    'sdk/README.md',
    'docs/{quickstart,concepts}.md',
    'docs/{guides,operate,recipes,reference}/*.md',
  ]
  return globSync(patterns, { cwd: root }).sort()
}

const guidesWithOneProgram = ['docs/guides/billing.md', 'docs/guides/steps.md']

/** recipes.cluster.ts runs these pages, once in each language. */
export const isRecipe = (page: string): boolean =>
  page.startsWith('docs/recipes/') || guidesWithOneProgram.includes(page)

export type Step = { readonly line: number; readonly code: string } & (
  | {
      readonly type: 'sh' | 'ts' | 'python'
      readonly exitCode: number
      readonly isBackground: boolean
      /** The step comes from a `run` marker, so the page never shows its output. */
      readonly isHidden?: true
    }
  | { readonly type: 'yaml' | 'output' }
  | { readonly type: 'file'; readonly name: string }
)

const knownNeeds = ['three nodes', 'access', 'postgres', 'redis', 'python'] as const
export type Need = (typeof knownNeeds)[number]

export interface Page {
  readonly steps: readonly Step[]
  readonly needs: readonly Need[]
  /** Mistakes in blocks and markers, as `line: message`. */
  readonly problems: readonly string[]
}

interface Part {
  readonly type: 'block' | 'marker' | 'prose'
  /** The language of a block, or the name of a marker. */
  readonly name: string
  readonly text: string
  readonly line: number
}

const pageMarkers = ['page not run', 'needs', 'run']
const blockMarkers = ['not run', 'background', 'exit code', 'before', 'after', 'file', 'output']
const bareMarkers = ['background', 'output']
const markerPattern = new RegExp(
  `^(${[...pageMarkers, ...blockMarkers].join('|')})(?::|$)(.*)`,
  's',
)
const programs: Readonly<Record<string, 'sh' | 'ts' | 'python'>> = {
  sh: 'sh',
  bash: 'sh',
  ts: 'ts',
  js: 'ts',
  python: 'python',
}
/** A block in any other language is a mistake, so that a typo cannot hide an example. */
const shownOnly = ['text', 'json', 'sql', 'ini', 'promql', 'proto', 'http', 'mermaid']

export function parsePage(text: string): Page {
  const steps: Step[] = []
  const needs: Need[] = []
  const problems: string[] = []
  const parts = splitIntoParts(text)
  let markers: Part[] = []
  let stepsBeforeProse = 0
  for (const part of parts) {
    const problem = findProblem(part, markers)
    if (problem !== undefined) problems.push(`${part.line}: ${problem}`)
    if (part.type === 'prose') stepsBeforeProse = steps.length
    if (part.type === 'block') {
      const adjacent = [...steps.splice(stepsBeforeProse), ...buildSteps(part, markers)]
      steps.push(...shareOutput(adjacent))
    }
    if (part.type !== 'marker') markers = []
    else if (part.name === 'needs') needs.push(...(part.text.split(', ') as Need[]))
    else if (part.name === 'run') steps.push(buildHiddenStep(part))
    else if (blockMarkers.includes(part.name)) markers.push(part)
  }
  const isRun = !parts.some(({ type, name }) => type === 'marker' && name === 'page not run')
  return isRun ? { steps, needs, problems } : { steps: [], needs: [], problems: [] }
}

/** If one output follows the same example in TypeScript and Python, both must print it. */
function shareOutput(adjacent: readonly Step[]): readonly Step[] {
  const [first, second, output] = adjacent.slice(-3)
  const isShared = first?.type === 'ts' && second?.type === 'python' && output?.type === 'output'
  return isShared ? adjacent.toSpliced(-2, 0, output) : adjacent
}

function findProblem({ type, name, text }: Part, markers: readonly Part[]): string | undefined {
  if (type === 'prose') {
    if (markers.length > 0)
      return `the marker "${markers[0]?.name}" must stand directly above a block`
    return name === 'indented' ? 'use a fenced block with a language' : undefined
  }
  if (type === 'block') {
    // Go blocks are no steps, because ../clients/go-guide.cluster.ts runs them.
    const known = [...Object.keys(programs), 'go', 'yaml', ...shownOnly]
    if (known.includes(name) || markers.some((marker) => marker.name === 'not run'))
      return undefined
    return `give the block one of the languages ${known.join(', ')}`
  }
  if (text === '' && !bareMarkers.includes(name)) return `"${name}" needs a text after a colon`
  if (name === 'needs' && !text.split(', ').every((need) => knownNeeds.includes(need as Need))) {
    return `a page can need ${knownNeeds.join(', ')}`
  }
  return undefined
}

function buildHiddenStep({ text: code, line }: Part): Step {
  return { type: 'sh', line, code, exitCode: 0, isBackground: false, isHidden: true }
}

function buildSteps({ name, text, line }: Part, markers: readonly Part[]): Step[] {
  const marked = new Map(markers.map((marker) => [marker.name, marker.text]))
  const code = [marked.get('before'), text, marked.get('after')].filter(Boolean).join('\n')
  const file = marked.get('file')
  if (marked.has('not run')) return []
  if (marked.has('output')) return [{ type: 'output', line, code }]
  if (file !== undefined) return [{ type: 'file', name: file, line, code }]
  if (name === 'yaml') return [{ type: 'yaml', line, code }]
  const type = programs[name]
  if (type === undefined) return []
  const exitCode = Number(marked.get('exit code') ?? 0)
  return [{ type, line, code, exitCode, isBackground: marked.has('background') }]
}

// Matches a fenced block (possibly indented in a list), an HTML comment or any other non-empty
// line.
const partPattern =
  /^(?<indent> *)```(?<language>\S*)\n(?<code>[^]*?)^ *```$|^ *<!--(?<comment>[^]*?)-->|^.*\S.*$/gm

function splitIntoParts(page: string): Part[] {
  return [...page.matchAll(partPattern)].flatMap((found): Part[] => {
    const { indent, language, code, comment } = found.groups ?? {}
    const before = page.slice(0, found.index)
    const line = before.split('\n').length
    if (code !== undefined) {
      const text = code.replaceAll(new RegExp(`^${indent}`, 'gm'), '').trimEnd()
      return [{ type: 'block', name: language ?? '', text, line }]
    }
    if (comment === undefined) {
      const isIndented = found[0].startsWith('    ') && before.endsWith('\n\n')
      return [{ type: 'prose', name: isIndented ? 'indented' : '', text: found[0], line }]
    }
    const [, name, text = ''] = markerPattern.exec(comment.trim()) ?? []
    return name === undefined ? [] : [{ type: 'marker', name, text: text.trim(), line }]
  })
}

/**
 * Returns the first expected line that the output lacks. Lines must appear in order, and `…`
 * matches any text.
 */
export function findMissingLine(expected: string, output: string): string | undefined {
  const squeeze = (line: string): string => line.trim().replaceAll(/\s+/g, ' ')
  let rest = output.split('\n').map(squeeze)
  for (const line of expected.split('\n').map(squeeze)) {
    if (line === '' || line === '…') continue
    const pieces = line.split('…').map((piece) => piece.replaceAll(/[^\w ]/g, '\\$&'))
    const pattern = new RegExp(`^${pieces.join('.*')}$`)
    const at = rest.findIndex((printed) => pattern.test(printed))
    if (at < 0) return line
    rest = rest.slice(at + 1)
  }
  return undefined
}
