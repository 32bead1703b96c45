// The libraries that applications import, each as an npm package in a folder of dist/.
// Owns: which there are, their CommonJS form, and which files of dist/ go into each.
// Does not: compile TypeScript (build.ts), pack (package-npm.ts).

import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { transformSync } from 'esbuild'
import { commonJsFolder, type Entries, entryFields } from './npm-exports.ts'
import { copy, dist, readJson, version, write } from './package-files.ts'
import { reachedModules } from './reachable.ts'
import { root } from './steps.ts'

type Imports = Readonly<Record<string, string>>

export interface Library {
  /** Its package.json, with one ES module for each of its `exports`. */
  readonly manifest: string
  readonly readme: string
  /** In dist/. */
  readonly folder: string
  /** The files that its modules read when they run. */
  readonly data: string
  /** Subpath imports that it takes from another package instead of holding a copy. */
  readonly from?: Imports
}

const schemaFiles = 'proto/{gen/schema.json,google/**/*.proto,sched/v1/*.proto}'
/** A node also describes its API. */
const protoFiles = schemaFiles.replace('schema.json', '*.json')

export const testingLibrary: Library = {
  manifest: 'testkit/manifest.json',
  readme: 'testkit/README.md',
  folder: 'testing-package',
  data: protoFiles,
  from: { '#sdk': '@schedd/client' },
}

export const clientLibrary: Library = {
  manifest: 'sdk/package.json',
  readme: 'sdk/README.md',
  folder: 'client',
  data: schemaFiles,
}

export const libraries: readonly Library[] = [clientLibrary, testingLibrary]

interface Manifest {
  readonly name: string
  readonly exports: Entries
  readonly bin?: Entries
  readonly dependencies?: object
  readonly peerDependencies?: object
}

export const manifestOf = (library: Library): Manifest =>
  readJson(join(root, library.manifest)) as Manifest

const fromDist = (file: string): string => file.replace(/^(\.\/)?dist\//, '')

/** The modules that it exports, as paths in dist/. */
export const exportsOf = (library: Library): string[] =>
  Object.values(manifestOf(library).exports).map(fromDist)

/** Those, and its programs. */
export const entriesOf = (library: Library): string[] => [
  ...exportsOf(library),
  ...Object.values(manifestOf(library).bin ?? {}).map(fromDist),
]

/** Writes dist/cjs/: what the libraries export, with the same types and files beside it. */
export function writeCommonJs(imports: Imports): string {
  const modules = reachedModules(dist, libraries.flatMap(exportsOf), imports)
  const to = join(dist, commonJsFolder)
  copyModules(modules, { from: dist, to, data: protoFiles })
  for (const module of modules) {
    const file = join(to, `${module}.js`)
    write(file, asCommonJs(readFileSync(file, 'utf8'), `${module}.js`))
  }
  writeJson(join(to, 'package.json'), { type: 'commonjs', version, imports })
  return `${modules.length} modules`
}

function asCommonJs(source: string, sourcefile: string): string {
  const moduleUrl = "const __moduleUrl = require('node:url').pathToFileURL(__filename).href"
  return transformSync(source, {
    sourcefile,
    format: 'cjs',
    platform: 'node',
    // Jest runs `import()` only behind a flag.
    supported: { 'dynamic-import': false },
    define: {
      'import.meta.url': '__moduleUrl',
      'import.meta.dirname': '__dirname',
      'import.meta.filename': '__filename',
    },
    banner: `'use strict'${source.includes('import.meta.url') ? `\n${moduleUrl}` : ''}`,
  }).code
}

export function writeLibrary(library: Library, ownImports: Imports): string {
  const home = join(dist, library.folder)
  const imports = { ...ownImports, ...library.from }
  const modules = reachedModules(dist, entriesOf(library), imports)
  const forms = { module: '', commonjs: commonJsFolder }
  for (const [type, folder] of Object.entries(forms)) {
    const to = join(home, 'dist', folder)
    copyModules(modules, { from: join(dist, folder), to, data: library.data })
    writeJson(join(to, 'package.json'), { type, version, imports })
  }
  const manifest = manifestOf(library)
  writeJson(join(home, 'package.json'), { ...manifest, ...entryFields(manifest.exports) })
  copy(join(root, library.readme), join(home, 'README.md'))
  copy(join(root, 'LICENSE'), join(home, 'LICENSE'))
  return `dist/${library.folder}, ${modules.length} modules`
}

function copyModules(
  modules: readonly string[],
  { from, to, data }: Readonly<Record<'from' | 'to' | 'data', string>>,
): void {
  const code = modules.flatMap((module) => [`${module}.js`, `${module}.d.ts`])
  // A library's program has no CommonJS form.
  const present = code.filter((file) => existsSync(join(from, file)))
  for (const file of [...present, ...globSync(data, { cwd: from })]) {
    copy(join(from, file), join(to, file))
  }
}

export function writeJson(file: string, value: object): void {
  write(file, `${JSON.stringify(value, null, 2)}\n`)
}
