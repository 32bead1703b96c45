// Assembles the libraries that applications import, each as an npm package in a folder of dist/,
// with both ES modules and CommonJS. build.ts compiles the TypeScript beforehand, and
// package-npm.ts packs the folders afterwards.

import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { transformSync } from 'esbuild'
import { commonJsFolder, type Entries, entryFields } from './npm-exports.ts'
import { copy, dist, readJson, version, write } from './package-files.ts'
import { manifestLinks, readPublicReadme } from './public-url.ts'
import { reachedModules } from './reachable.ts'
import { type Command, commands, writeStartFile } from './start-file.ts'
import { root } from './steps.ts'

type Imports = Readonly<Record<string, string>>

export interface Library {
  /** The path of the library's package.json, in which each of the `exports` is one ES module. */
  readonly manifest: string
  readonly readme: string
  /** The package's folder in dist/. */
  readonly folder: string
  /**
   * A glob for the data files that the library reads at run time. A library without any gets the
   * API's schema as code, and can be bundled.
   */
  readonly data?: string
  /** Subpath imports, such as `#sdk`, that resolve to another package instead of being copied. */
  readonly from?: Imports
}

/** The testing library contains a node, which needs the JSON files that describe the API. */
const protoFiles = 'proto/gen/*.json'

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
}

export const libraries: readonly Library[] = [clientLibrary, testingLibrary]

interface Manifest {
  readonly name: string
  readonly version: string
  readonly exports: Entries
  readonly bin?: Readonly<Partial<Record<Command, string>>>
  readonly dependencies?: object
  readonly peerDependencies?: object
}

export const readLibraryManifest = (library: Library): Manifest =>
  readJson(join(root, library.manifest)) as Manifest

const fromDist = (file: string): string => file.replace(/^(\.\/)?dist\//, '')

/** Lists the modules that a library exports, as paths in dist/. */
export const listLibraryExports = (library: Library): string[] =>
  Object.values(readLibraryManifest(library).exports).map(fromDist)

const listCommands = (library: Library): Command[] =>
  Object.keys(readLibraryManifest(library).bin ?? {}) as Command[]

/** Lists a library's exported modules and those that its commands start, as paths in dist/. */
export const listEntryPoints = (library: Library): string[] => [
  ...listLibraryExports(library),
  ...listCommands(library).map((name) => commands[name]),
]

/**
 * Writes CommonJS versions of the libraries' modules to dist/cjs/, with their types and data files.
 */
export function writeCommonJs(imports: Imports): string {
  const modules = reachedModules(dist, libraries.flatMap(listLibraryExports), imports)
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
  const modules = reachedModules(dist, listEntryPoints(library), imports)
  const forms = { module: '', commonjs: commonJsFolder }
  for (const [type, folder] of Object.entries(forms)) {
    const to = join(home, 'dist', folder)
    copyModules(modules, { from: join(dist, folder), to, data: library.data })
    if (library.data === undefined) embedSchema(to, type === 'commonjs')
    writeJson(join(to, 'package.json'), { type, version, imports })
  }
  for (const name of listCommands(library)) writeStartFile(join(home, 'dist'), name)
  const manifest = readLibraryManifest(library)
  writeJson(join(home, 'package.json'), {
    ...manifest,
    ...manifestLinks,
    ...entryFields(manifest.exports),
  })
  write(join(home, 'README.md'), readPublicReadme(library.readme))
  copy(join(root, 'LICENSE'), join(home, 'LICENSE'))
  return `dist/${library.folder}, ${modules.length} modules`
}

/** Replaces the module that reads gen/schema.json by one that contains the file's text. */
function embedSchema(folder: string, isCommonJs: boolean): void {
  const module = 'proto/schema-text.js'
  const text = readFileSync(join(dist, 'proto/gen/schema.json'), 'utf8')
  const source = `export const readSchemaText = () => ${JSON.stringify(text)}\n`
  write(join(folder, module), isCommonJs ? asCommonJs(source, module) : source)
}

function copyModules(
  modules: readonly string[],
  { from, to, data }: { from: string; to: string; data: string | undefined },
): void {
  const code = modules.flatMap((module) => [`${module}.js`, `${module}.d.ts`])
  // Skip missing files, because a library's executables have no CommonJS version.
  const present = code.filter((file) => existsSync(join(from, file)))
  for (const file of [...present, ...globSync(data ?? [], { cwd: from })]) {
    copy(join(from, file), join(to, file))
  }
}

export function writeJson(file: string, value: object): void {
  write(file, `${JSON.stringify(value, null, 2)}\n`)
}
