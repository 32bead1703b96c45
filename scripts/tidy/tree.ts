// Finds the project's files, and reads and tokenizes each once for the style rules of tidy.test.ts.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Import, parseImports } from './imports.ts'
import { type Token, tokenize } from './tokens.ts'

export interface TextFile {
  /** The path from the repository's root, with forward slashes. */
  readonly path: string
  readonly text: string
}

export interface SourceFile extends TextFile {
  readonly lines: readonly string[]
  readonly tokens: readonly Token[]
  readonly imports: readonly Import[]
  /** Whether this is a `.test.ts` or `.cluster.ts` file. */
  readonly isTest: boolean
}

export interface Finding {
  readonly path: string
  readonly line: number
  readonly message: string
}

/** `package.json`, as far as the rules need it. */
export interface Manifest {
  readonly imports: Readonly<Record<string, string>>
  readonly dependencies: Readonly<Record<string, string>>
}

export interface Tree {
  readonly files: readonly SourceFile[]
  readonly manifest: Manifest
}

const foldersOutside = new Set(['node_modules', 'dist', '.git', 'coverage', '.schedd'])
const binaryEndings = /\.(binpb|png|ico|woff2?|gz|node|wasm)$/

export function readTextFiles(root: string): TextFile[] {
  const entries = globSync('**/*', {
    cwd: root,
    withFileTypes: true,
    exclude: (entry) => foldersOutside.has(entry.name),
  })
  const hidden = ['.npmrc', '.nvmrc', '.ci/run', 'sdk/.npmrc'].flatMap((path) =>
    globSync(path, { cwd: root }),
  )
  const visible = entries
    .filter((entry) => entry.isFile() && !binaryEndings.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name).slice(join(root, '/').length))
  return [...new Set([...visible, ...hidden])]
    .sort()
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
}

export function readTree(root: string): Tree {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest
  const files = readTextFiles(root)
    .filter((file) => /\.(ts|mts|mjs)$/.test(file.path) && !file.path.endsWith('.d.ts'))
    .filter((file) => !isGenerated(file.path))
    .map((file) => sourceFile(file.path, file.text))
  return { files, manifest }
}

export function sourceFile(path: string, text: string): SourceFile {
  const tokens = tokenize(text)
  return {
    path,
    text,
    lines: text.split('\n'),
    tokens,
    imports: parseImports(tokens),
    isTest: isTest(path),
  }
}

export function isTest(path: string): boolean {
  return /\.(test|cluster)\.ts$/.test(path)
}

/**
 * Whether a file is a fixture, model or generator for tests, which product code must not import.
 */
export function isTestSupport(path: string): boolean {
  return path.includes('/testing/')
}

/** Code that users run, as opposed to tests, their support and development tools. */
export function isProduct(path: string): boolean {
  const isShipped = /^(base|raft|storage|engine|proto|sdk|cli|web|testkit)\//.test(path)
  return isShipped && !isTest(path) && !isTestSupport(path) && !isGenerated(path)
}

export function isGenerated(path: string): boolean {
  return path.startsWith('proto/gen/') || path.startsWith('sdk/generated/')
}
