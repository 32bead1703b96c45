// Bundles the dashboard's sources in web/ into the files that a browser loads. The build writes
// them to dist/web/, and a node that runs from the sources bundles them at the first request.
// dashboard.ts serves them.
//
// main.js is complete in itself, so a first visit works even if a load balancer spreads its
// requests over nodes of two versions. The target of each `import()` becomes a further script. Its
// name contains a hash, so that a browser never combines the scripts of two versions.

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import type { OutputFile, PluginBuild } from 'esbuild'
import { defined } from '#base/assert'
import { listValueKinds } from '#proto'
import { fieldRows } from '#proto/fields'

const folder = join(import.meta.dirname, '..', '..', '..', 'web')
const copied = ['index.html', 'icon.svg']
const isBuilt = existsSync(join(folder, 'main.js'))

/** The contents of the dashboard's files, by file name. */
export type Bundle = ReadonlyMap<string, Buffer>

export async function loadBundle(): Promise<Bundle> {
  const read = async (name: string) => [name, await readFile(join(folder, name))] as const
  if (isBuilt) return new Map(await Promise.all((await readdir(folder)).map(read)))
  return new Map([...(await Promise.all(copied.map(read))), ...(await compile())])
}

/**
 * Returns a value that changes whenever a source file does, so that a developer only has to reload
 * the page.
 */
export async function readSourceStamp(): Promise<number> {
  if (isBuilt) return 0
  const names = await readdir(folder, { recursive: true })
  const stats = await Promise.all(names.map((name) => stat(join(folder, name))))
  return Math.max(...stats.map(({ mtimeMs }) => mtimeMs))
}

/**
 * The field table also holds the help texts of schedctl, and the reasons why a field has no option or
 * no control. A browser only needs to know that there is such a reason.
 */
function omitCommandHelp(build: PluginBuild): void {
  const rows = JSON.stringify(fieldRows, (key, value: unknown) => {
    if (typeof value !== 'string') return value
    if (key === 'help' || key === 'addedBy') return undefined
    return ['helpOfNo', 'byHand', 'notOffered', 'noForm'].includes(key) ? '' : value
  })
  const contents = `export const fieldRows = ${rows}`
  build.onLoad({ filter: /proto[\\/]fields\.ts$/ }, () => ({ contents }))
}

/**
 * Makes every script that is loaded on demand import main.ts. esbuild then keeps all code of
 * main.ts in a single chunk, instead of splitting it by which other scripts share it.
 */
function importMainEverywhere(build: PluginBuild): void {
  const namespace = 'on-demand'
  build.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) =>
    kind === 'dynamic-import'
      ? { namespace, path: relative(folder, join(resolveDir, path)) }
      : undefined,
  )
  build.onLoad({ filter: /./, namespace }, ({ path }) => ({
    contents: `import './main.ts'; export * from ${JSON.stringify(`./${path}`)}`,
    resolveDir: folder,
  }))
}

/** esbuild's main.js only imports that chunk. This puts the chunk in its place. */
function promoteMainChunk(outputs: readonly OutputFile[]): (readonly [string, Buffer])[] {
  const files = new Map(outputs.map(({ path, text }) => [basename(path), text]))
  const chunk = defined(/chunk-\w+\.js/.exec(files.get('main.js') ?? '')?.[0], 'main.js imports it')
  files.set('main.js', defined(files.get(chunk), 'esbuild has written it'))
  files.delete(chunk)
  return [...files].map(([name, text]) => [name, Buffer.from(text.replaceAll(chunk, 'main.js'))])
}

async function compile(): Promise<(readonly [string, Buffer])[]> {
  // esbuild is imported lazily, because it is installed only in a source checkout.
  const esbuild = await import('esbuild')
  try {
    const { outputFiles } = await esbuild.build({
      absWorkingDir: folder,
      entryPoints: ['./main', './style.css'],
      define: { meantInResources: JSON.stringify(listValueKinds('Resource')) },
      plugins: [
        { name: 'field-table', setup: omitCommandHelp },
        { name: 'on-demand', setup: importMainEverywhere },
      ],
      outdir: '.',
      bundle: true,
      splitting: true,
      minify: true,
      format: 'esm',
      charset: 'utf8',
      banner: {
        js: '// Includes Preact, uPlot, yaml, zod or @exodus/bytes, each under its own license.',
      },
      write: false,
      logLevel: 'silent',
    })
    return promoteMainChunk(outputFiles)
  } finally {
    // Otherwise esbuild's helper process would keep running for as long as the node does.
    await esbuild.stop()
  }
}

async function writeBundle(target = 'dist/web'): Promise<void> {
  await mkdir(target, { recursive: true })
  for (const [name, body] of await loadBundle()) await writeFile(join(target, name), body)
}

// The built commands load the engine with `require`, which refuses any top-level await. A rejection
// still ends the process with an error.
if (import.meta.main) void writeBundle(process.argv[2])
