// The files that a browser loads, made from web/. The build writes them to dist/web/; a node
// that runs from the sources makes them when they are first asked for.
// Owns: the bundler's options.  Does not: serve (dashboard.ts).

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { meantByPath } from '#proto'

const folder = join(import.meta.dirname, '..', '..', 'web')
const copied = ['index.html', 'icon.svg']
const bundled = ['main.js', 'style.css', 'resource-file.js']
const isBuilt = existsSync(join(folder, 'main.js'))

/** By file name. */
export type Bundle = ReadonlyMap<string, Buffer>

export async function loadBundle(): Promise<Bundle> {
  const read = async (name: string) => [name, await readFile(join(folder, name))] as const
  if (isBuilt) return new Map(await Promise.all([...copied, ...bundled].map(read)))
  return new Map([...(await Promise.all(copied.map(read))), ...(await compile())])
}

/** Changes when a source file does, so that a developer only has to reload the page. */
export async function sourceStamp(): Promise<number> {
  if (isBuilt) return 0
  const names = await readdir(folder, { recursive: true })
  const stats = await Promise.all(names.map((name) => stat(join(folder, name))))
  return Math.max(...stats.map(({ mtimeMs }) => mtimeMs))
}

async function compile(): Promise<(readonly [string, Buffer])[]> {
  // Only a checkout has the bundler.
  const esbuild = await import('esbuild')
  try {
    const { outputFiles } = await esbuild.build({
      absWorkingDir: folder,
      entryPoints: ['./main', './style.css', './settings/resource-file'],
      define: { meantInResources: JSON.stringify(meantByPath('Resource')) },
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
    // Its helper process would stay for the life of the node.
    await esbuild.stop()
  }
}

if (import.meta.main) {
  const [target = 'dist/web'] = process.argv.slice(2)
  await mkdir(target, { recursive: true })
  for (const [name, body] of await loadBundle()) await writeFile(join(target, name), body)
}
