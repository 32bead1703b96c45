// Installs the packages of package-lock.json and brings proto/gen up to date.
// `setup.mjs script.ts argument ...` then runs that script. With `--omit=dev` before the script, the
// tools for tests and checks are not installed. A stamp file in node_modules records which lock
// file was installed.
//
// This file is plain JavaScript without dependencies, because it runs before anything is installed,
// and must load on a Node that is too old in order to say so. The npm scripts call it directly. A
// `pre` script would not run, because .npmrc sets ignore-scripts to block the install scripts of
// packages.

import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const nodeMajorMin = 26
const omitDev = '--omit=dev'
/** npm is silent while it installs, so a progress line is printed at this interval. */
const progressEveryMs = 5_000
const root = join(dirname(fileURLToPath(import.meta.url)), '..')
const lockFile = join(root, 'package-lock.json')
const modules = join(root, 'node_modules')
const stampFile = join(modules, '.schedd-lock-hash')

class SetupFailure extends Error {}

// Patterns in npm's error output, each with an explanation and a remedy. The first match wins.
const npmFailures = [
  {
    pattern:
      /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ENETUNREACH|ENOTCACHED|ERR_SOCKET/,
    why: 'the package registry could not be reached (offline, proxy or firewall?)',
    remedy: 'connect or set the proxy in your npm config, then run the command again',
  },
  {
    pattern: /SELF_SIGNED_CERT|UNABLE_TO_GET_ISSUER_CERT|UNABLE_TO_VERIFY_LEAF|CERT_HAS_EXPIRED/,
    why: 'the TLS certificate of the package registry (or of a proxy before it) is not trusted',
    remedy: 'point "cafile" in your npm config at the right certificates',
  },
  {
    pattern: /ENOSPC/,
    why: 'the disk is full',
    remedy: 'free about 600 MB and run the command again',
  },
  {
    pattern: /EACCES|EPERM|EROFS/,
    why: 'a file or folder may not be written',
    remedy: `make sure that ${modules} and the npm cache belong to you`,
  },
  {
    pattern: /EUSAGE|can only install packages when your package\.json and package-lock/,
    why: 'package.json and package-lock.json do not agree',
    remedy: 'run "npm install --package-lock-only" and commit the lock file',
  },
  {
    pattern: /EINTEGRITY/,
    why: 'a downloaded package is not the one the lock file names',
    remedy: 'run "npm cache verify"; if it stays, do not trust the source you download from',
  },
  {
    pattern: /E401|E403|E404|ETARGET/,
    why: 'the configured package registry refuses or lacks a package',
    remedy: 'check "npm config list": a mirror may need a login or be incomplete',
  },
]

async function main() {
  if (Number.parseInt(process.versions.node, 10) < nodeMajorMin) {
    throw new SetupFailure(
      `schedd needs Node ${nodeMajorMin} or later, but this is ${process.version}`,
    )
  }
  const omitsDev = process.argv[2] === omitDev
  const script = process.argv.slice(omitsDev ? 3 : 2)
  const whole = lockHash()
  const partial = `${whole} ${omitDev}`
  const stamp = readStamp()
  if (stamp !== whole && !(omitsDev && stamp === partial)) {
    if (installedMatchesLock()) writeStamp(whole)
    else {
      await install({ omitsDev, extendsPartial: stamp === partial })
      writeStamp(omitsDev ? partial : whole)
    }
  }
  generate()
  if (script.length > 0) runScript(script)
}

/** The generator compares its own stamp, and does nothing if no input has changed. */
function generate() {
  const generator = join(root, 'proto', 'generate.ts')
  const { status } = spawnSync(process.execPath, [generator], { stdio: 'inherit' })
  if (status !== 0) throw new SetupFailure('proto/gen could not be generated; the reason is above')
}

/**
 * Computes the stamp. It includes the platform, so that a folder shared between machines does not
 * keep the wrong binaries.
 */
function lockHash() {
  if (!existsSync(lockFile)) {
    throw new SetupFailure(
      `package-lock.json is missing in ${root}; restore it: git checkout package-lock.json`,
    )
  }
  const digest = createHash('sha256').update(readFileSync(lockFile)).digest('hex')
  return `${digest} ${process.platform}-${process.arch}`
}

function readStamp() {
  return existsSync(stampFile) ? readFileSync(stampFile, 'utf8').trim() : undefined
}

function writeStamp(hash) {
  writeFileSync(stampFile, `${hash}\n`)
}

/**
 * True if npm itself installed exactly the locked versions before, so that there is nothing to do.
 */
function installedMatchesLock() {
  const installedFile = join(modules, '.package-lock.json')
  if (!existsSync(installedFile)) return false
  try {
    const locked = JSON.parse(readFileSync(lockFile, 'utf8')).packages
    const installed = JSON.parse(readFileSync(installedFile, 'utf8')).packages
    for (const [path, entry] of Object.entries(installed)) {
      if (locked[path] === undefined) return false
      if (locked[path].integrity !== entry.integrity) return false
      if (!existsSync(join(root, path))) return false
    }
    return Object.entries(locked).every(
      ([path, entry]) => path === '' || entry.optional === true || installed[path] !== undefined,
    )
  } catch {
    return false // Treat an unreadable file as missing, and install again.
  }
}

async function install({ omitsDev, extendsPartial }) {
  const isHere = ({ os, cpu, libc }) =>
    (os?.includes(process.platform) ?? true) &&
    (cpu?.includes(process.arch) ?? true) &&
    (libc?.includes('glibc') ?? true)
  const locked = Object.entries(JSON.parse(readFileSync(lockFile, 'utf8')).packages)
  const isWanted = ({ dev = false }) => (omitsDev ? !dev : dev || !extendsPartial)
  const wanted = locked.filter(([path, entry]) => path !== '' && isHere(entry) && isWanted(entry))
  const purpose = omitsDev ? 'running schedd' : 'tests and checks'
  console.error(`setup: installing ${wanted.length} packages for ${purpose} into node_modules/`)
  console.error('setup: this happens once, and takes up to a minute')
  const args = [
    // npm ci would first delete the files of a cluster that `npm start` may be running.
    ...(extendsPartial ? ['install', '--no-save'] : ['ci']),
    omitsDev ? omitDev : '--include=dev',
    ...['--include=optional', '--no-audit', '--no-fund', '--loglevel=error', '--prefer-offline'],
  ]
  const startedMs = Date.now()
  let progress
  const say = () => {
    // Report only the elapsed time. npm creates all folders first, so counting them shows no
    // progress.
    const seconds = Math.round((Date.now() - startedMs) / 1_000)
    console.error(`setup: still installing after ${seconds} s`)
    progress = setTimeout(say, progressEveryMs)
  }
  progress = setTimeout(say, progressEveryMs)
  const ran = await runNpm(args).finally(() => clearTimeout(progress))
  if (ran.status !== 0) throw explainNpm(ran)
}

function runNpm(args) {
  return new Promise((resolve, reject) => {
    const npm = spawn('npm', args, { cwd: root, stdio: ['ignore', 'inherit', 'pipe'] })
    let stderr = ''
    npm.stderr.setEncoding('utf8').on('data', (text) => {
      stderr += text
    })
    npm.on('error', (error) => {
      const why = `npm could not be started (${error.message}); install Node with npm`
      reject(new SetupFailure(why))
    })
    npm.on('close', (status, signal) => resolve({ status, signal, stderr }))
  })
}

function explainNpm(ran) {
  process.stderr.write(ran.stderr)
  const outcome =
    ran.status === null ? `was ended by ${ran.signal}` : `failed with exit code ${ran.status}`
  const known = npmFailures.find((failure) => failure.pattern.test(ran.stderr))
  if (known === undefined) {
    return new SetupFailure(
      `npm ci ${outcome}; its own message is above. Fix that and run the command again`,
    )
  }
  return new SetupFailure(`npm ci ${outcome}: ${known.why}. What to do: ${known.remedy}`)
}

/** Runs a script, forwards signals to it, and adopts its exit code. */
function runScript(args) {
  // The compile cache makes our processes start a third faster.
  const env = { NODE_COMPILE_CACHE: join(modules, '.cache', 'compile'), ...process.env }
  const child = spawn(process.execPath, args, { stdio: 'inherit', env })
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
  process.on('SIGINT', () => {}) // The terminal sends it to the child, too.
  child.on('error', (cause) => {
    console.error(`setup: ${process.execPath} could not be started: ${cause.message}.`)
    process.exitCode = 1
  })
  child.on('exit', (code, signal) => {
    process.exitCode = code ?? 128 + constants.signals[signal]
  })
}

try {
  await main()
} catch (failure) {
  if (!(failure instanceof SetupFailure)) throw failure
  console.error(`setup: ${failure.message}.`)
  process.exitCode = 1
}
