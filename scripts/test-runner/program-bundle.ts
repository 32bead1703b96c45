// Bundles `schedctl` and the node for the processes that tests start. From the sources, a node
// spends most of its start on finding and linking 1,600 modules, and a test run starts hundreds of
// nodes. cli/main.ts loads the bundle that the variable SCHEDD_TEST_BUNDLE names.

import { hash } from 'node:crypto'
import { existsSync, globSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { root } from '../steps.ts'

const cache = join(root, 'node_modules', '.cache', 'program')
/** Another test run may still be using an earlier bundle, so it is kept for this long. */
const keepMs = 2 * 3_600_000
/** These packages have native code, or a test checks whether they are loaded. */
const external = ['level', 'classic-level', 'msgpackr', 'pg', '@opentelemetry/*']

/** Returns the path of a bundle of the current sources, and builds it if there is none. */
export async function bundleProgram(): Promise<string> {
  const folder = await bundleOnce((sources) => [
    join(root, 'cli', 'program.ts'),
    ...sources.filter((path) => /\/engine\/.*-thread-main\.ts$/.test(path)),
  ])
  return join(folder, 'program.mjs')
}

/** Does the same for `schedd-testing`, which the tests of Python and Go start many times. */
export async function bundleTestKit(): Promise<string> {
  const entryPoints = ['testkit/main.ts', 'testkit/node/node-thread-main.ts']
  return join(await bundleOnce(() => entryPoints), 'main.mjs')
}

async function bundleOnce(selectEntryPoints: (sources: string[]) => string[]): Promise<string> {
  const sources = globSync('{base,cli,engine,proto,raft,sdk,storage,testkit}/**/*.ts', {
    cwd: root,
  })
    .map((path) => join(root, path))
    .filter((path) => !path.endsWith('.test.ts'))
    .sort()
  const entryPoints = selectEntryPoints(sources)
  const inputs = [...sources, import.meta.filename, join(root, 'package-lock.json')]
  const stamps = inputs.map((path) => `${path} ${statSync(path).mtimeMs}`)
  const folder = join(cache, hash('sha256', [...entryPoints, ...stamps].join('\n')).slice(0, 12))
  if (!existsSync(folder)) {
    removeOldBundles()
    await writeBundle(folder, entryPoints)
  }
  return folder
}

function removeOldBundles(): void {
  for (const folder of globSync(join(cache, '*'))) {
    // Another test may have renamed its draft meanwhile.
    const builtMs = statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? Date.now()
    if (Date.now() - builtMs > keepMs) rmSync(folder, { recursive: true, force: true })
  }
}

export async function writeBundle(folder: string, entryPoints: string[]): Promise<void> {
  const draft = `${folder}.${process.pid}`
  await build({
    absWorkingDir: root,
    entryPoints,
    entryNames: '[name]',
    outdir: draft,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    // Resolve as Node.js does. By default, esbuild prefers exports that are meant for bundlers.
    conditions: [],
    // Errors take their names from their classes.
    keepNames: true,
    external,
    banner: {
      js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);",
    },
    plugins: [keepOwnPaths, leaveOutLazyPackages],
    logLevel: 'error',
  })
  if (existsSync(folder)) rmSync(draft, { recursive: true })
  else renameSync(draft, folder)
}

/** Lets a module find its data files beside its source, and its threads in the bundle. */
const keepOwnPaths: Plugin = {
  name: 'keep own paths',
  setup(builder) {
    builder.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const url = pathToFileURL(path).href
      const meta = JSON.stringify({ url, filename: path, dirname: dirname(path), main: false })
      const contents = readFileSync(path, 'utf8').replaceAll(
        /-thread-main\$\{.*\}`, import\.meta\.url|import\.meta(?!\.resolve)/g,
        (found) => (found === 'import.meta' ? `(${meta})` : '-thread-main.mjs`, import.meta.url'),
      )
      // The bundle has no subfolders.
      return { contents: contents.replace('`./node/node-thread', '`./node-thread'), loader: 'ts' }
    })
    builder.onLoad({ filter: /node_modules\/(@grpc|grpc-health-check)\/.*\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll('__dirname', JSON.stringify(dirname(path))),
    }))
  },
}

/** Few processes need these, and a CommonJS package would lose its named exports in the bundle. */
const leaveOutLazyPackages: Plugin = {
  name: 'leave out packages that are imported on demand',
  setup(builder) {
    builder.onResolve({ filter: /^[@a-z]/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { external: true } : undefined,
    )
  },
}
