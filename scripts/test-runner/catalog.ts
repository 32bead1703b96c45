// Finds the test files, and reads from the opening comment of each how it is run:
//   Run: [quick | slow][, first][, own process][, <n> parts]
// By default `*.test.ts` is quick and `*.cluster.ts` is slow, so every file belongs to a tier.

import { globSync, readFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path'

/** Quick tests run in `npm test`, and slow ones in `npm run test:slow`. CI runs both. */
export type Tier = 'quick' | 'slow'

export interface TestFile {
  /** The path from the repository's root. */
  readonly path: string
  readonly tier: Tier
  /** Whether the test builds something for which other tests would have to wait. */
  readonly isFirst: boolean
  /** Whether other unit test files may run in the same process, before and after this one. */
  readonly sharesProcess: boolean
  /**
   * The number of jobs that the file is split into. Each gets its part in the variable PART, as in
   * `2/6`.
   */
  readonly partCount: number
}

const tiers: readonly Tier[] = ['quick', 'slow']
const foldersOutside = new Set(['node_modules', 'dist', '.git', '.schedd'])

export function findTestFiles(root: string): TestFile[] {
  return globSync('**/*.{test,cluster}.ts', {
    cwd: root,
    exclude: (path) => path.split('/').some((part) => foldersOutside.has(part)),
  })
    .sort()
    .map((path) => describeFile(path, readFileSync(join(root, path), 'utf8')))
}

export const isClusterTest = (path: string): boolean => path.endsWith('.cluster.ts')

export function describeFile(path: string, text: string): TestFile {
  const words =
    /^\/\/ Run: (.+)$/m
      .exec(text)?.[1]
      ?.trim()
      .split(/\s*,\s*/) ?? []
  const unknown = words.find(
    (word) => !/^(quick|slow|first|own process|[1-9]\d* parts)$/.test(word),
  )
  if (unknown !== undefined) {
    const form = `${tiers.join(' | ')}[, first][, own process][, <n> parts]`
    throw new Error(`${path}: "${unknown}" means nothing after "Run:"; write Run: ${form}`)
  }
  const tier =
    tiers.find((each) => words.includes(each)) ?? (isClusterTest(path) ? 'slow' : 'quick')
  const setsEnvironment = /process\.env\[.+\] (\?\?)?= |(delete |assign\()process\.env/.test(text)
  const isPlainUnitTest = !isClusterTest(path) && words.every((word) => word === tier)
  const parts = words.find((word) => word.endsWith(' parts'))
  return {
    path,
    tier,
    isFirst: words.includes('first'),
    sharesProcess: isPlainUnitTest && !setsEnvironment,
    partCount: Number.parseInt(parts ?? '1', 10),
  }
}

/** Selects the files that match any pattern, either as a substring of the path or as a glob. */
export function selectMatchingFiles(
  files: readonly TestFile[],
  patterns: readonly string[],
): TestFile[] {
  const bare = patterns.map((pattern) => pattern.replace(/^\.\//, ''))
  return files.filter(({ path }) =>
    bare.some((pattern) => path.includes(pattern) || matchesGlob(path, pattern)),
  )
}
