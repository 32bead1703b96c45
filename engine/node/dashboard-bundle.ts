// Bundles the dashboard's sources in web/ into the files that a browser loads. The build writes
// them to dist/web/, and a node that runs from the sources bundles them at the first request.
// dashboard.ts serves them.

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { PluginBuild } from 'esbuild'
import { listValueKinds } from '#proto'
import { fieldRows } from '#proto/fields'

const folder = join(import.meta.dirname, '..', '..', 'web')
const copied = ['index.html', 'icon.svg']
const bundled = ['main.js', 'style.css', 'resource-file.js']
const isBuilt = existsSync(join(folder, 'main.js'))

/** The contents of the dashboard's files, by file name. */
export type Bundle = ReadonlyMap<string, Buffer>

export async function loadBundle(): Promise<Bundle> {
  const read = async (name: string) => [name, await readFile(join(folder, name))] as const
  if (isBuilt) return new Map(await Promise.all([...copied, ...bundled].map(read)))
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

/** The field table also holds the help texts of schedctl, which a browser need not download. */
function omitCommandHelp(build: PluginBuild): void {
  const rows = JSON.stringify(fieldRows, (key, value: unknown) =>
    key === 'help' && typeof value === 'string' ? undefined : value,
  )
  const contents = `export const fieldRows = ${rows}`
  build.onLoad({ filter: /proto[\\/]fields\.ts$/ }, () => ({ contents }))
}

async function compile(): Promise<(readonly [string, Buffer])[]> {
  // esbuild is imported lazily, because it is installed only in a source checkout.
  const esbuild = await import('esbuild')
  try {
    const { outputFiles } = await esbuild.build({
      absWorkingDir: folder,
      entryPoints: ['./main', './style.css', './settings/resource-file'],
      define: { meantInResources: JSON.stringify(listValueKinds('Resource')) },
      plugins: [{ name: 'field-table', setup: omitCommandHelp }],
      external: ['/ui/*'],
      outdir: '.',
      bundle: true,
      minify: true,
      format: 'esm',
      charset: 'utf8',
      banner: { js: '// Includes Preact, uPlot or yaml, each under the license in its package.' },
      write: false,
      logLevel: 'silent',
    })
    return outputFiles.map(({ path, contents }) => [basename(path), Buffer.from(contents)])
  } finally {
    // Otherwise esbuild's helper process would keep running for as long as the node does.
    await esbuild.stop()
  }
}

if (import.meta.main) {
  const [target = 'dist/web'] = process.argv.slice(2)
  await mkdir(target, { recursive: true })
  for (const [name, body] of await loadBundle()) await writeFile(join(target, name), body)
}
