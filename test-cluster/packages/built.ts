// Gives tests the output of `npm run build` and `npm run package` for the current sources. Each
// artifact is built once and cached under a hash of the sources. The cache is outside dist/,
// because every build empties that folder.

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { version } from '#engine/kernel/version'
import { installed } from '../servers/installed.ts'
import { createFolderOnce } from '../servers/made-once.ts'

export const root: string = join(import.meta.dirname, '..', '..')

/** The cache is inside the checkout, so that the built modules find their dependencies. */
const cache = join(root, 'node_modules', '.cache', 'schedd-builds')
/** Builds are kept for longer than a test file runs, because a test may still use an older one. */
const unusedMsMax = 20 * 60_000

/** Every other file counts as a source, so that a new one cannot be forgotten. */
const notSources = [
  /^(dist|coverage|test-cluster|bench|clients\/go)$/,
  /(^|\/)(node_modules|__pycache__|\.[^/]+)$/,
  /\.((test|cluster)\.ts|log)$/,
]

/** Options for a test that may first have to wait for the build on a busy machine. */
export const withBuild = { timeout: 570_000 } as const

type Variables = Readonly<Record<string, string>>

/**
 * Returns a folder with the contents of dist/, which have passed the build's smoke tests. It builds
 * them as npm does for a git URL: with the script `prepare`, in a clone that has only the installed
 * packages and none of the other files that git ignores.
 */
export function builtProgram(): Promise<string> {
  return buildOnce('dist', async (folder) => {
    const clone = fs.mkdtempSync(join(tmpdir(), 'schedd-clone-'))
    try {
      await run(['bash', '--norc', '-e', '-o', 'pipefail', '-c', prepareClone], { clone, folder })
    } finally {
      fs.rmSync(clone, { recursive: true })
    }
  })
}

/** The packages are linked, or copied if the clone is on another file system. */
const prepareClone = `
  git ls-files -z --cached --others --exclude-standard |
    tar -c --null --ignore-failed-read -T - | tar -x -C "$clone"
  mkdir "$clone/node_modules"
  if ln node_modules/.package-lock.json "$clone/probe"; then link=-l; rm "$clone/probe"; fi
  cp -a $link node_modules/{*,.bin} "$clone/node_modules"
  cp node_modules/.package-lock.json "$clone/node_modules"
  cd "$clone"
  NODE_COMPILE_CACHE="$clone/node_modules/.cache" npm run prepare --prefix "$clone"
  mv dist/* "$folder"`

/** Returns the path of an npm package's tarball. Rejects with `MissingTool` without tar or gzip. */
export async function tarball(name: 'schedd' | `schedd-${'client' | 'testing'}`): Promise<string> {
  return join(await packageOnce('npm', '--npm'), `${name}-${version}.tgz`)
}

/**
 * Returns the folder with all packages and the container image. `path` is a PATH that includes
 * umoci. Rejects with `MissingTool` without tar or gzip.
 */
export function allPackages(path: string): Promise<string> {
  return packageOnce('all', '--image', { PATH: path })
}

async function packageOnce(
  part: string,
  option: string,
  variables: Variables = {},
): Promise<string> {
  for (const tool of ['tar', 'gzip']) await installed(tool)
  return await buildOnce(part, async (folder) => {
    const folders = { SCHEDD_DIST: await builtProgram(), SCHEDD_PACKAGES: folder }
    const command = [process.execPath, 'scripts/package.ts', option, '--quick', '--no-build']
    await run(command, { ...variables, ...folders })
  })
}

function buildOnce(part: string, make: (folder: string) => Promise<void>): Promise<string> {
  const stamp = hashSources()
  const home = join(cache, stamp)
  fs.mkdirSync(home, { recursive: true })
  fs.utimesSync(home, new Date(), new Date())
  return createFolderOnce(join(home, part), async (folder) => {
    removeUnused()
    await make(folder)
    if (hashSources() !== stamp) throw new Error('the sources changed during the build: run again')
  })
}

async function run([file = '', ...args]: readonly string[], env: Variables): Promise<void> {
  try {
    await promisify(execFile)(file, args, { cwd: root, env: { ...process.env, ...env } })
  } catch (error) {
    const { stdout, stderr } = error as { readonly stdout: string; readonly stderr: string }
    throw new Error(`the build failed:\n${stdout}${stderr}`, { cause: error })
  }
}

function removeUnused(): void {
  for (const stamp of fs.readdirSync(cache)) {
    const usedMs = fs.statSync(join(cache, stamp), { throwIfNoEntry: false })?.mtimeMs ?? 0
    if (Date.now() - usedMs > unusedMsMax) {
      fs.rmSync(join(cache, stamp), { recursive: true, force: true })
    }
  }
}

/** Hashes all sources. The lock file is one of them, so the hash also covers node_modules. */
export function hashSources(checkout: string = root): string {
  const hash = createHash('sha256').update(process.version)
  for (const path of listSources(checkout, '').sort()) {
    const content = fs.readFileSync(join(checkout, path))
    hash.update(`${path}\0${content.length}\0`).update(content)
  }
  return hash.digest('hex').slice(0, 16)
}

function listSources(checkout: string, folder: string): string[] {
  return fs.readdirSync(join(checkout, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (notSources.some((pattern) => pattern.test(path))) return []
    if (entry.isDirectory()) return listSources(checkout, path)
    return entry.isFile() ? [path] : []
  })
}
