// The `bundleDependencies` of a library: only the files that Node or TypeScript loads.
// Their sources, maps, browser builds and command-line tools would be most of an installation.
// Owns: which files those are.  Does not: choose versions (package-lock.json).

import { globSync, rmSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { build } from 'esbuild'
import { exportsOf, type Library, manifestOf, writeJson } from './build-libraries.ts'
import { commonJsFolder } from './npm-exports.ts'
import { nameOf } from './package-dependencies.ts'
import { copy, dist, filesIn, readJson, runTool } from './package-files.ts'
import { root } from './steps.ts'

/** What no import names: licences, the module type of a subfolder, and the schemas of grpc-js. */
const notImported = ['{LICENSE,NOTICE}*', '*/package.json', 'proto/**/{*.proto,LICENSE}']

/** Also deletes the library's own code and declarations that none of its exports leads to. */
export async function bundleDependencies(library: Library): Promise<string> {
  const home = join(dist, library.folder)
  const entries = exportsOf(library).flatMap((file) =>
    ['', commonJsFolder].map((form) => join(home, 'dist', form, file)),
  )
  const code = await loadedCode(entries, Object.keys(manifestOf(library).peerDependencies ?? {}))
  const loaded = [...code, ...(await loadedDeclarations(entries))]
  for (const file of globSync('dist/**/*.{js,d.ts}', { cwd: home })) {
    if (!loaded.includes(join(home, file))) rmSync(join(home, file))
  }
  const ofOthers = (files: readonly string[]): string[] =>
    files.filter((file) => !file.startsWith(home)).map((file) => relative(root, file))
  // Those with code: the types of Node and of peers are the application's.
  const folders = new Set(ofOthers(code).map(packageFolder))
  for (const file of ofOthers(loaded)) {
    if (folders.has(packageFolder(file))) copy(join(root, file), join(home, file))
  }
  const names = [...folders].map(nameOf)
  for (const folder of folders) completePackage(join(root, folder), join(home, folder), names)
  return `${folders.size} packages, ${filesIn(join(home, 'node_modules')).length} files`
}

function packageFolder(file: string): string {
  return /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? file
}

async function loadedCode(entryPoints: string[], external: string[]): Promise<string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    external,
    bundle: true,
    format: 'esm',
    platform: 'node',
    // As Node resolves: by default, esbuild prefers what is meant for bundlers.
    conditions: [],
    outdir: dist,
    write: false,
    metafile: true,
    logLevel: 'error',
  })
  return Object.keys(metafile.inputs).map((file) => resolve(root, file))
}

async function loadedDeclarations(entries: readonly string[]): Promise<string[]> {
  const files = entries.map((file) => file.replace(/\.js$/, '.d.ts'))
  const tsc = join(root, 'node_modules/.bin/tsc')
  // Projects for Node and for a bundler are given different files by some packages.
  const lists = ['nodenext', 'esnext'].map((module) =>
    runTool(tsc, ['--ignoreConfig', '--listFilesOnly', '--module', module, ...files]),
  )
  return (await Promise.all(lists)).flatMap((list) => list.trim().split('\n'))
}

/** npm would miss the commands and dependencies that are left out, if the manifest named them. */
function completePackage(from: string, to: string, bundled: readonly string[]): void {
  for (const file of globSync(notImported, { cwd: from })) copy(join(from, file), join(to, file))
  const manifest = readJson(join(from, 'package.json')) as { readonly dependencies?: object }
  const dependencies = Object.fromEntries(
    Object.entries(manifest.dependencies ?? {}).filter(([name]) => bundled.includes(name)),
  )
  const leftOut = { bin: undefined, scripts: undefined }
  writeJson(join(to, 'package.json'), { ...manifest, ...leftOut, dependencies })
}
