// Smoke tests that build.ts runs on the finished dist/. They check that the code runs from there
// and refers to nothing outside it.

import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { listLibraryExports, libraries, readLibraryManifest } from './build-libraries.ts'
import { commonJsFolder } from './npm-exports.ts'
import { runCommand, type Step, type StepResult } from './steps.ts'
import { parseImports } from './tidy/imports.ts'
import { tokenize } from './tidy/tokens.ts'

export function smokeSteps(dist: string): Step[] {
  const again = 'npm run build'
  return [
    { name: 'no sources named', again, run: async () => checkNoSourcePaths(dist) },
    { name: 'modules load', again, run: () => modulesLoad(dist) },
    {
      name: 'libraries need only what they declare',
      again,
      run: async () => checkDeclaredDependencies(dist),
    },
    { name: 'libraries load as CommonJS', again, run: () => commonJsLoads(dist) },
    { name: 'the dashboard loads', again, run: () => dashboardLoads(dist) },
    { name: 'the API describes itself', again, run: () => apiIsDescribed(dist) },
    { name: 'a test cluster runs', again, run: () => testClusterRuns(dist) },
    { name: 'schedctl starts', again, run: () => toolStarts(dist) },
    { name: 'commands run from their bundle', again, run: () => commandsAreBundled(dist) },
    { name: 'commands can load the engine', again, run: () => engineCanBeRequired(dist) },
    { name: 'completion scripts exist', again, run: () => completionWorks(dist) },
  ]
}

/**
 * Checks that no string in dist/ names a .ts file. The compiler rewrites imports but not other
 * strings, so `new URL('./worker.ts', …)` would point to a missing file.
 */
function checkNoSourcePaths(dist: string): StepResult {
  const findings = listJavaScriptFiles(dist).flatMap((path) =>
    tokenize(readFileSync(join(dist, path), 'utf8'))
      .filter((token) => token.kind === 'string' && /^[\w#.@/-]+\.ts$/.test(token.text))
      .map((token) => `dist/${path}:${token.line}: names '${token.text}', which is not in dist/`),
  )
  return findings.length === 0 ? { ok: true } : { ok: false, output: findings.join('\n') }
}

// Loading the index modules of these folders loads all other modules, and exercises their imports.
const entryFolders = [
  'raft/core',
  'raft/host',
  'storage',
  'engine/machine',
  'engine',
  'proto',
  'sdk',
  'sdk/receiver',
]

async function modulesLoad(dist: string): Promise<StepResult> {
  const present = entryFolders
    .map((face) => `${face}/index.js`)
    .filter((f) => existsSync(join(dist, f)))
  const script = present.map((face) => `await import(${JSON.stringify(join(dist, face))})`)
  const ran = await runCommand(process.execPath, ['--input-type=module', '-e', script.join('\n')])
  if (ran.code !== 0) return { ok: false, output: ran.output }
  return { ok: true, note: `${present.length} of ${entryFolders.length} folders` }
}

function checkDeclaredDependencies(dist: string): StepResult {
  const findings = libraries.flatMap((library) => {
    const home = join(dist, library.folder)
    const { dependencies, peerDependencies } = readLibraryManifest(library)
    const declared = new Set(Object.keys({ ...dependencies, ...peerDependencies }))
    return listJavaScriptFiles(join(home, 'dist')).flatMap((path) =>
      parseImports(tokenize(readFileSync(join(home, 'dist', path), 'utf8')))
        .map((statement) => statement.specifier)
        .filter((specifier) => !/^(\.|#|node:)/.test(specifier))
        .filter((specifier) => !declared.has(packageName(specifier)))
        .map((specifier) => `${path}: '${specifier}' is not a dependency in ${library.manifest}`),
    )
  })
  return findings.length === 0 ? { ok: true } : { ok: false, output: findings.join('\n') }
}

async function commonJsLoads(dist: string): Promise<StepResult> {
  const files = libraries
    .flatMap(listLibraryExports)
    .map((file) => join(dist, commonJsFolder, file))
  const script = files.map((file) => `require(${JSON.stringify(file)})`).join('\n')
  const ran = await runCommand(process.execPath, ['--no-experimental-require-module', '-e', script])
  return ran.code === 0 ? { ok: true } : { ok: false, output: ran.output }
}

function packageName(specifier: string): string {
  return specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/')
}

/** Checks that the dashboard can serve its page, script and style sheet. */
async function dashboardLoads(dist: string): Promise<StepResult> {
  const script = `
    const { Dashboard } =
      await import(${JSON.stringify(join(dist, 'engine/node/admin/dashboard.js'))})
    const dashboard = new Dashboard()
    for (const path of ['/', '/ui/main.js', '/ui/style.css']) {
      if (!(await dashboard.read(path))) throw new Error('there is no ' + path)
    }`
  const ran = await runCommand(process.execPath, ['--input-type=module', '-e', script])
  return ran.code === 0 ? { ok: true } : { ok: false, output: ran.output }
}

/**
 * Checks the generated files that OpenAPI and gRPC reflection need. They are read only on first
 * use, so loading the modules would not reveal a missing one.
 */
async function apiIsDescribed(dist: string): Promise<StepResult> {
  const script = `
    const proto = await import(${JSON.stringify(join(dist, 'proto/index.js'))})
    proto.readApiFiles()
    proto.readApiComments()`
  const ran = await runCommand(process.execPath, ['--input-type=module', '-e', script])
  return ran.code === 0 ? { ok: true } : { ok: false, output: ran.output }
}

/**
 * Checks `@schedd/testing` separately, because its node is a bundle that locates data files
 * differently.
 */
async function testClusterRuns(dist: string): Promise<StepResult> {
  const script = `
    const { testCluster } = await import(${JSON.stringify(join(dist, 'testkit/index.js'))})
    const schedd = await testCluster()
    await schedd.clock.advance('1d')
    await schedd.close()`
  const ran = await runCommand(process.execPath, ['--input-type=module', '-e', script])
  return ran.code === 0 ? { ok: true } : { ok: false, output: ran.output }
}

async function toolStarts(dist: string): Promise<StepResult> {
  if (!existsSync(join(dist, 'cli', 'main.js'))) return { ok: true, note: 'no cli/main.ts yet' }
  const ran = await runCommand(process.execPath, [join(dist, 'bin', 'schedctl.js'), '--version'])
  if (ran.code === 0 && ran.output.trim() !== '') return { ok: true, note: ran.output.trim() }
  const said = ran.output.trim() === '' ? 'nothing' : ran.output
  return { ok: false, output: `schedctl --version: exit code ${ran.code}, said: ${said}` }
}

/** Counts the files that a call loads. Nothing listens on port 1, so it fails after loading. */
async function commandsAreBundled(dist: string): Promise<StepResult> {
  const hook = `
    const files = new Set()
    process.getBuiltinModule('node:module').registerHooks({
      load: (url, context, next) => (url.startsWith('file:') && files.add(url), next(url, context)),
    })
    process.on('exit', () => console.log('loaded', files.size, 'files:', ...files))`
  const { output } = await runCommand(process.execPath, [
    ...['--import', `data:text/javascript,${encodeURIComponent(hook)}`],
    ...[join(dist, 'bin', 'schedctl.js'), '-e', '127.0.0.1:1', '--timeout', '100ms'],
    ...['task', 'get', 'a'],
  ])
  const isOk = output.includes('127.0.0.1:1') && output.includes('loaded 4 files')
  return isOk ? { ok: true } : { ok: false, output }
}

/** The bundle of the commands uses `require`, which refuses a module with a top-level await. */
async function engineCanBeRequired(dist: string): Promise<StepResult> {
  const script = `require(${JSON.stringify(join(dist, 'engine', 'index.js'))})`
  const ran = await runCommand(process.execPath, ['-e', script])
  return ran.code === 0 ? { ok: true } : { ok: false, output: ran.output }
}

async function completionWorks(dist: string): Promise<StepResult> {
  const tool = join(dist, 'bin', 'schedctl.js')
  for (const shell of ['bash', 'zsh', 'fish']) {
    const { code, output } = await runCommand(process.execPath, [tool, 'completion', shell])
    if (code !== 0 || !output.includes('__complete')) return { ok: false, output }
  }
  return { ok: true }
}

function listJavaScriptFiles(folder: string): string[] {
  const copies = ['node_modules', commonJsFolder, ...libraries.map((library) => library.folder)]
  const exclude = (path: string): boolean => copies.includes(path)
  return globSync('**/*.js', { cwd: folder, exclude }).sort()
}
