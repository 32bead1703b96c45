// `npm run build` writes dist/: the server and CLI as plain JavaScript, and each library as a
// separate npm package. package.ts turns the result into installable archives. npm also runs this
// file, as the script `prepare`, when it installs schedd from a git URL.

import { execFileSync } from 'node:child_process'
import {
  cpSync,
  globSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { bundleDependencies } from './build-bundled.ts'
import { bundleCommands } from './build-commands.ts'
import { resolveSubpathImports } from './build-imports.ts'
import {
  clientLibrary,
  listEntryPoints,
  libraries,
  type Library,
  readLibraryManifest,
  testingLibrary,
  writeCommonJs,
  writeLibrary,
} from './build-libraries.ts'
import { smokeSteps } from './build-smoke.ts'
import { writeTestNode } from './build-test-node.ts'
import { dist } from './package-files.ts'
import { unreachedModules } from './reachable.ts'
import { commandNames, writeStartFile } from './start-file.ts'
import { commandStep, root, runSteps, formatSeconds, type Step } from './steps.ts'
import { isTestSupport } from './tidy/tree.ts'

interface PackageJson {
  readonly [key: string]: unknown
  readonly imports: Readonly<Record<string, string>>
  readonly dependencies: Readonly<Record<string, string>>
}

export function buildSteps(): Step[] {
  return [
    step('empty dist/', emptyDist),
    // This does not check the types, which takes longer than the build. `npm run check` does.
    commandStep('compile (tsc)', 'tsc', ['-p', 'tsconfig.build.json', '--outDir', dist]),
    step('leave out what only tests reach', removeTestTools),
    step('bundle the dashboard', bundleDashboard),
    step('copy what is not code', copyAssets),
    step('package.json and start files', writePackage),
    ...assemblySteps(libraries),
    step('bundle the commands', bundleCommands),
    ...smokeSteps(dist),
  ]
}

/** Builds only the client, or both libraries, without the server's package and its dashboard. */
export function libraryBuildSteps(chosen: readonly Library[]): Step[] {
  const hasTesting = chosen.includes(testingLibrary)
  const project = hasTesting ? 'tsconfig.testing.json' : 'tsconfig.client.json'
  return [
    step('empty dist/, except for the site', emptyDistExceptSite),
    commandStep('compile (tsc)', 'tsc', ['-p', project, '--outDir', dist]),
    step('copy what is not code', copyAssets),
    ...assemblySteps(chosen),
  ]
}

/** Turns the compiled modules into npm packages. The client must be among the libraries. */
function assemblySteps(chosen: readonly Library[]): Step[] {
  return [
    step('the libraries as CommonJS', () => writeCommonJs(compiledImports())),
    ...chosen.map((library) =>
      step(readLibraryManifest(library).name, () => writeLibrary(library, compiledImports())),
    ),
    step('the dependencies of the client', () => bundleDependencies(clientLibrary)),
    ...(chosen.includes(testingLibrary)
      ? [step('bundle the node of test clusters', writeTestNode)]
      : []),
    step('resolve subpath imports', resolveSubpathImports),
  ]
}

function step(name: string, act: () => string | Promise<string>): Step {
  return {
    name,
    again: 'npm run build',
    run: async () => ({ ok: true, note: await act() }),
  }
}

function emptyDist(): string {
  rmSync(dist, { recursive: true, force: true })
  return ''
}

/** A reader of the quickstart builds the client while their browser shows dist/site. */
function emptyDistExceptSite(): string {
  for (const name of globSync('*', { cwd: dist })) {
    if (name !== 'site') rmSync(join(dist, name), { recursive: true, force: true })
  }
  return ''
}

/** Entry points: programs, threads, and modules that users import. */
const entries = [
  'cli/main.js',
  // The manual pages of the packages are written from this.
  'cli/whole-program.js',
  'engine/cluster/backup/age-thread-main.js',
  'engine/delivery/brokers/driver-thread-main.js',
  'engine/delivery/webhook/webhook-thread-main.js',
  'engine/node/process/watchdog-thread-main.js',
  ...libraries.flatMap(listEntryPoints),
]

function shippedImports(): Readonly<Record<string, string>> {
  const { imports } = readJson('package.json') as PackageJson
  return Object.fromEntries(Object.entries(imports).filter(([, path]) => !isTestSupport(path)))
}

function compiledImports(): Readonly<Record<string, string>> {
  const sources = Object.entries(shippedImports())
  return Object.fromEntries(sources.map(([name, path]) => [name, path.replace(/\.ts$/, '.js')]))
}

function removeTestTools(): string {
  const imports = shippedImports()
  const faces = Object.values(imports).filter((path) => !path.includes('*'))
  const left = unreachedModules(dist, [...entries, ...faces], imports)
  for (const module of left) {
    for (const ending of ['.js', '.d.ts']) rmSync(join(dist, module + ending), { force: true })
  }
  for (const folder of globSync('**/', { cwd: dist }).sort().toReversed()) {
    if (readdirSync(join(dist, folder)).length === 0) rmdirSync(join(dist, folder))
  }
  return `${left.length} modules`
}

function bundleDashboard(): string {
  const script = join(root, 'engine', 'node', 'admin', 'dashboard-bundle.ts')
  execFileSync(process.execPath, [script, join(dist, 'web')])
  return 'dist/web'
}

// These folders contain data files, which the code next to them reads at run time.
const assetFolders = ['cli/completion', 'proto']
const notShipped = /\.(m?ts|md)$|tsconfig[.\w]*\.json$|baseline\.binpb$|(^|\/)buf[.\w]*\.yaml$/

function copyAssets(): string {
  const files = globSync(
    assetFolders.map((folder) => `${folder}/**/*`),
    { cwd: root, withFileTypes: true },
  )
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(root.length + 1))
    .filter((path) => !notShipped.test(path))
  for (const path of files) cpSync(join(root, path), join(dist, path))
  return `${files.length} files`
}

/** Writes dist/package.json and the start files. */
function writePackage(): string {
  const source = readJson('package.json') as PackageJson
  const { name, version, description, license, type, engines, dependencies } = source
  const manifest = {
    name,
    version,
    description,
    license,
    type,
    engines,
    bin: Object.fromEntries(commandNames.map((command) => [command, `bin/${command}.js`])),
    imports: compiledImports(),
    // esbuild is not needed at run time, because the dashboard is already bundled.
    dependencies: { ...dependencies, esbuild: undefined },
  }
  writeFileSync(join(dist, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  cpSync(join(root, 'LICENSE'), join(dist, 'LICENSE'))
  for (const command of commandNames) writeStartFile(dist, command)
  return `${Object.keys(manifest.imports).length} subpath imports`
}

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(join(root, path), 'utf8'))
}

if (import.meta.main) {
  const startedAt = performance.now()
  const passed = await runSteps(buildSteps())
  const took = formatSeconds(performance.now() - startedAt)
  console.log(`\n${passed ? 'built dist/' : 'FAILED'} after ${took}`)
  process.exitCode = passed ? 0 : 1
}
