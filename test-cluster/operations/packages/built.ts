// Gives tests the output of `npm run build` and `npm run package` for the current sources. Each
// artifact is built once and cached under a hash of the sources. The cache is outside dist/,
// because every build empties that folder.

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { version } from '#engine/kernel/version'
import { debianProgram } from '#test-cluster/rig/servers/debian-packages'
import { installed } from '#test-cluster/rig/servers/installed'
import { createFolderOnce } from '#test-cluster/rig/servers/made-once'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'

export const root: string = join(import.meta.dirname, '../../..')

/** The cache is inside the checkout, so that the built modules find their dependencies. */
const cache = join(root, 'node_modules', '.cache', 'schedd-builds')
/** Builds are kept for longer than a test file runs, because a test may still use an older one. */
const unusedMsMax = 20 * 60_000

/** Every other file counts as a source, so that a new one cannot be forgotten. */
const notSources = [
  /^(dist|coverage|test-cluster|bench|site|clients\/go)$/,
  /(^|\/)(node_modules|__pycache__|\.[^/]+)$/,
  /\.((test|cluster)\.ts|log)$/,
]

/**
 * Options for a test that may first have to wait for the build on a busy machine. With GIT_INSTALL,
 * npm also builds the project anew, and downloads every dependency.
 */
export const withBuild = { timeout: process.env['GIT_INSTALL'] === '1' ? 1_800_000 : 570_000 }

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

/** Returns the path of an npm package's tarball. The libraries are built without the server. */
export async function tarball(name: 'schedd' | `schedd-${'client' | 'testing'}`): Promise<string> {
  const file = `${name}-${version}.tgz`
  if (name === 'schedd-client') return join(await libraryPackages('client'), file)
  const needsAll = name === 'schedd' || Boolean(process.env['RELEASE_PACKAGES'])
  return join(needsAll ? await allPackages() : await libraryPackages('testing'), file)
}

const packageCommand = [process.execPath, 'scripts/package.ts']

async function libraryPackages(option: 'client' | 'testing'): Promise<string> {
  const dist = await buildOnce(option, (SCHEDD_DIST) =>
    run([...packageCommand, `--${option}`], { SCHEDD_DIST }),
  )
  return join(dist, 'packages')
}

/** Returns a PATH with the programs that build the packages. Rejects with `MissingTool`. */
export async function findPackagingTools(): Promise<string> {
  for (const tool of ['tar', 'gzip', 'dpkg-deb', 'apt-get']) await installed(tool)
  if (process.env['SCHEDD_FETCH'] === '0') {
    throw new MissingTool('apt mirror', "SCHEDD_FETCH=0 forbids fetching the image's system files")
  }
  const umoci = await debianProgram('umoci', { versionMin: '0.4' })
  return `${dirname(umoci.path)}:${process.env['PATH']}`
}

/**
 * Returns the folder with all packages and the container image, or rejects with `MissingTool`. They
 * have conda-forge's Node, because tests need only package registries. The variable
 * RELEASE_PACKAGES names a finished release to test instead.
 */
export async function allPackages(): Promise<string> {
  const finished = process.env['RELEASE_PACKAGES']
  if (finished) return resolve(finished)
  await installed('micromamba')
  const PATH = await findPackagingTools()
  return await buildOnce('all', async (SCHEDD_PACKAGES) => {
    const options = ['--node=conda-forge', '--image', '--quick', '--no-build']
    const SCHEDD_DIST = await builtProgram()
    await run([...packageCommand, ...options], { PATH, SCHEDD_DIST, SCHEDD_PACKAGES })
  })
}

let stamp: string | undefined

function buildOnce(part: string, make: (folder: string) => Promise<void>): Promise<string> {
  stamp ??= hashSources()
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
