// Copies a library's `bundleDependencies` into its npm package, but only the files that Node.js or
// TypeScript loads. Their sources, source maps, browser builds and command-line tools would
// otherwise make up most of an installation.

import { globSync, rmSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { build } from 'esbuild'
import {
  listLibraryExports,
  type Library,
  readLibraryManifest,
  writeJson,
} from './build-libraries.ts'
import { commonJsFolder } from './npm-exports.ts'
import { parsePackageName } from './package-dependencies.ts'
import { copy, dist, filesIn, readJson, runTool } from './package-files.ts'
import { root } from './steps.ts'

/**
 * Files that are needed although nothing imports them: licences, the package.json that sets a
 * subfolder's module type, and the schemas of grpc-js.
 */
const notImported = ['{LICENSE,NOTICE}*', '*/package.json', 'proto/**/{*.proto,LICENSE}']

/**
 * Bundles the dependencies, and also deletes the library's own code and declarations that are not
 * reachable from its exports.
 */
export async function bundleDependencies(library: Library): Promise<string> {
  const home = join(dist, library.folder)
  const entries = listLibraryExports(library).flatMap((file) =>
    ['', commonJsFolder].map((form) => join(home, 'dist', form, file)),
  )
  const code = await findLoadedCode(
    entries,
    Object.keys(readLibraryManifest(library).peerDependencies ?? {}),
  )
  const loaded = [...code, ...(await findLoadedDeclarations(entries))]
  for (const file of globSync('dist/**/*.{js,d.ts}', { cwd: home })) {
    if (!loaded.includes(join(home, file))) rmSync(join(home, file))
  }
  const ofOthers = (files: readonly string[]): string[] =>
    files.filter((file) => !file.startsWith(home)).map((file) => relative(root, file))
  // Bundle only packages whose code is loaded. The application supplies the types of Node.js and of
  // peer dependencies.
  const folders = new Set(ofOthers(code).map(packageFolder))
  for (const file of ofOthers(loaded)) {
    if (folders.has(packageFolder(file))) copy(join(root, file), join(home, file))
  }
  const names = [...folders].map(parsePackageName)
  for (const folder of folders) completePackage(join(root, folder), join(home, folder), names)
  return `${folders.size} packages, ${filesIn(join(home, 'node_modules')).length} files`
}

function packageFolder(file: string): string {
  return /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? file
}

async function findLoadedCode(entryPoints: string[], external: string[]): Promise<string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    external,
    bundle: true,
    format: 'esm',
    platform: 'node',
    // Resolve as Node.js does. By default, esbuild prefers exports that are meant for bundlers.
    conditions: [],
    outdir: dist,
    write: false,
    metafile: true,
    logLevel: 'error',
  })
  return Object.keys(metafile.inputs).map((file) => resolve(root, file))
}

async function findLoadedDeclarations(entries: readonly string[]): Promise<string[]> {
  const files = entries.map((file) => file.replace(/\.js$/, '.d.ts'))
  const tsc = join(root, 'node_modules/.bin/tsc')
  // Some packages have different declarations for Node.js projects and for bundlers, so list both.
  const lists = ['nodenext', 'esnext'].map((module) =>
    runTool(tsc, ['--ignoreConfig', '--listFilesOnly', '--module', module, ...files]),
  )
  return (await Promise.all(lists)).flatMap((list) => list.trim().split('\n'))
}

/**
 * Adds a bundled package's remaining files and its manifest. The commands and dependencies that
 * were left out are removed from the manifest, or npm would report them as missing.
 */
function completePackage(from: string, to: string, bundled: readonly string[]): void {
  for (const file of globSync(notImported, { cwd: from })) copy(join(from, file), join(to, file))
  const manifest = readJson(join(from, 'package.json')) as { readonly dependencies?: object }
  const dependencies = Object.fromEntries(
    Object.entries(manifest.dependencies ?? {}).filter(([name]) => bundled.includes(name)),
  )
  const leftOut = { bin: undefined, scripts: undefined }
  writeJson(join(to, 'package.json'), { ...manifest, ...leftOut, dependencies })
}
