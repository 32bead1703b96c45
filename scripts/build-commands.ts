// Bundles the commands of schedctl, and the libraries that most of them use, into one CommonJS
// file. Node.js takes far longer to find and link hundreds of small modules than to run them. A
// module that is imported dynamically is still evaluated only when a command asks for it.

import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { dist } from './package-files.ts'

const folder = join(dist, 'cli')

/** The packages that a call to a cluster needs. They also stay installed, with their licences. */
const bundledPackages = /^(commander|yaml|protobufjs|@grpc|@exodus)($|\/)/

/** Run this after the subpath imports have been resolved. */
export async function bundleCommands(): Promise<string> {
  const { outputFiles } = await build({
    absWorkingDir: dist,
    entryPoints: ['cli/program.js'],
    bundle: true,
    format: 'cjs',
    platform: 'node',
    // Resolve as Node.js does. By default, esbuild prefers exports that are meant for bundlers.
    conditions: [],
    // A script that is compiled from a cache cannot use `import()`. The escapes that are added
    // below would change the text of a raw template.
    supported: { 'dynamic-import': false, 'template-literal': false },
    minifyWhitespace: true,
    lineLimit: 200,
    plugins: [leaveOutEngineAndRarePackages, deferProtoLoader, keepOwnPaths],
    write: false,
    logLevel: 'error',
  })
  // V8 reads and keeps a text faster if it has only ASCII characters.
  const code = (outputFiles[0]?.text ?? '').replaceAll(
    /[\u0080-\uffff]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  // cli/process/cached-script.ts tells the builds apart by this first line.
  writeFileSync(join(folder, 'commands.cjs'), `'use strict' // ${hash('sha256', code)}\n${code}`)
  return `${(code.length / 1e6).toFixed(1)} MB`
}

const leaveOutEngineAndRarePackages: Plugin = {
  name: 'leave out the engine and the packages that few commands use',
  setup(builder) {
    builder.onResolve({ filter: /./ }, ({ path, importer, resolveDir }) => {
      if (!importer.startsWith(dist) || bundledPackages.test(path)) return undefined
      if (!path.startsWith('.')) return { external: true }
      const file = resolve(resolveDir, path)
      const isOfEngine = file.startsWith(join(dist, 'engine'))
      return isOfEngine ? { path: relative(folder, file), external: true } : undefined
    })
  },
}

/** proto-loader builds schemas of its own when it loads, and the common calls do not use it. */
const deferProtoLoader: Plugin = {
  name: 'load proto-loader on first use',
  setup(builder) {
    const namespace = 'deferred'
    builder.onResolve({ filter: /^@grpc\/proto-loader$/ }, ({ path, importer }) =>
      importer.startsWith(dist) ? { path, namespace } : undefined,
    )
    builder.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `export const fromJSON = (...all) => require('${path}').fromJSON(...all)`,
      resolveDir: dist,
    }))
  },
}

/** Lets a bundled module find the files that lie beside its unbundled form. */
const keepOwnPaths: Plugin = {
  name: 'keep own paths',
  setup(builder) {
    builder.onLoad({ filter: /\.js$/ }, ({ path }) => {
      if (!path.startsWith(dist)) return undefined
      const locate = (to: string): string =>
        `require('node:path').join(__dirname, '${relative(folder, to)}')`
      const places: Readonly<Record<string, string>> = {
        url: `require('node:url').pathToFileURL(${locate(path)}).href`,
        filename: locate(path),
        dirname: locate(dirname(path)),
      }
      const contents = readFileSync(path, 'utf8').replaceAll(
        /import\.meta\.(\w+)/g,
        (found, name: string) => places[name] ?? found,
      )
      return { contents }
    })
  },
}
