// `npm run package` builds all release packages in dist/packages/: the npm packages, the wheel of
// the Python client, and for each architecture a tarball, a Debian package, a server wheel and
// optionally an OCI image. build.ts compiles the code.

import { createHash } from 'node:crypto'
import {
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { buildSteps } from './build.ts'
import { libraries, readLibraryManifest } from './build-libraries.ts'
import { commonJsFolder } from './npm-exports.ts'
import { makeDebianPackage } from './package-debian.ts'
import { gatherDependencies, gatherNode, nodePath } from './package-dependencies.ts'
import {
  type Architecture,
  architectures,
  copy,
  dist,
  nameAndSize,
  PackageFailure,
  packages,
  runTool,
  tarGzip,
  type Target,
  version,
  write,
} from './package-files.ts'
import { makeImage } from './package-image.ts'
import { writeManuals } from './package-manuals.ts'
import { packageFolders, packLibrary, packServer } from './package-npm.ts'
import { unitTemplate } from './package-units.ts'
import { packClientWheel, packServerWheel } from './package-wheels.ts'
import { root, runSteps, formatSeconds, type Step } from './steps.ts'

const usage = `usage: npm run package -- [--arch x64] [--arch arm64] [--image] [--npm] [--quick]
                          [--no-build]
  --arch      for this architecture; default: x64
  --image     an OCI image too; needs umoci and apt-get
  --npm       only the npm packages
  --quick     do not compress the large archives
  --no-build  pack dist/ as "npm run build" left it`

interface Options {
  readonly architectures: readonly Architecture[]
  readonly hasImage: boolean
  readonly isQuick: boolean
  readonly isBuilt: boolean
}

/** The commands in bin/, and the module that each starts. */
const programs = {
  schedctl: 'bin/schedctl.js',
  schedd: 'bin/schedd.js',
  'schedd-testing': 'testkit/main.js',
}

function packageSteps(options: Options): Step[] {
  const isNpmOnly = options.architectures.length === 0
  return [
    ...(options.isBuilt ? [step('empty dist/packages/', emptyPackages)] : buildSteps()),
    ...(isNpmOnly ? [] : [step('wheel: schedd-client', () => packClientWheel())]),
    ...options.architectures.flatMap((architecture) =>
      listArchitectureSteps(architecture, options),
    ),
    step('npm: schedd', () => packServer(options.isQuick)),
    ...libraries.map((each) =>
      step(`npm: ${readLibraryManifest(each).name}`, () => packLibrary(each)),
    ),
    step('checksums', writeChecksums),
  ]
}

function listArchitectureSteps(architecture: Architecture, { hasImage, isQuick }: Options): Step[] {
  const scratch = join(packages, architecture)
  const home = join(scratch, `schedd-${version}-linux-${architecture}`)
  const target = { architecture, scratch, home, isQuick }
  const own = (name: string, run: (target: Target) => Promise<string> | string): Step =>
    step(`${architecture}: ${name}`, () => run(target))
  return [
    own('the program and its configuration', gatherProgram),
    own('Node', gatherNode),
    own('dependencies and broker drivers', gatherDependencies),
    own('manual, man pages, completion, licences', writeManuals),
    own('tarball', makeTarball),
    own('wheel', (each) => packServerWheel(each, Object.keys(programs))),
    own('Debian package', makeDebianPackage),
    ...(hasImage ? [own('OCI image', makeImage)] : []),
  ]
}

/** Wraps a function as a step. The text that `run` returns is printed after the step's name. */
function step(name: string, run: () => Promise<string> | string): Step {
  return {
    name,
    again: 'npm run package',
    run: async () => {
      try {
        return { ok: true, note: await run() }
      } catch (error) {
        if (error instanceof PackageFailure) return { ok: false, output: error.message }
        throw error
      }
    },
  }
}

function emptyPackages(): string {
  if (!existsSync(join(dist, 'bin'))) throw new PackageFailure('run "npm run build" first')
  rmSync(packages, { recursive: true, force: true })
  return ''
}

function gatherProgram({ architecture, home }: Target): string {
  mkdirSync(home, { recursive: true })
  const others = [...packageFolders, commonJsFolder]
  for (const path of readdirSync(dist).filter((name) => !others.includes(name))) {
    copy(join(dist, path), join(home, path), (file) => !file.endsWith('.d.ts'))
  }
  for (const path of globSync('deploy/{schedd.*,monitoring}', { cwd: root })) {
    copy(join(root, path), join(home, path), (file) => !/\.ts$|\/test(data|ing)$/.test(file))
  }
  const unit = readFileSync(join(root, 'deploy/schedd.service'), 'utf8')
  write(join(home, 'deploy/schedd@.service'), unitTemplate(unit))
  for (const [name, module] of Object.entries(programs)) {
    const lines = [
      '#!/bin/sh',
      `# Starts ${name} on the Node that came with it, from wherever a link leads here.`,
      'home=$(dirname "$(dirname "$(readlink -f "$0")")")',
      '# The home of the user schedd is the data directory, which must hold nothing else.',
      '[ "$HOME" != /var/lib/schedd ] || export NODE_DISABLE_COMPILE_CACHE=1',
      `exec "$home/${nodePath(architecture)}/bin/node" "$home/${module}" "$@"`,
    ]
    write(join(home, 'bin', name), `${lines.join('\n')}\n`, 0o755)
    // The module must not be run directly, because its shebang would use any Node.js on the PATH.
    chmodSync(join(home, module), 0o644)
  }
  return ''
}

async function makeTarball(target: Target): Promise<string> {
  const name = basename(target.home)
  const file = join(packages, `${name}.tar.gz`)
  await tarGzip(file, name, target)
  return nameAndSize(file)
}

function writeChecksums(): string {
  const files = readdirSync(packages).filter((name) => name.startsWith('schedd'))
  const lines = files.sort().map((name) => {
    const hash = createHash('sha256').update(readFileSync(join(packages, name)))
    return `${hash.digest('hex')}  ${name}\n`
  })
  write(join(packages, 'SHA256SUMS'), lines.join(''))
  return 'SHA256SUMS'
}

function readOptions(): Options {
  const { values } = parseArgs({
    options: {
      arch: { type: 'string', multiple: true, default: ['x64'] },
      image: { type: 'boolean', default: false },
      npm: { type: 'boolean', default: false },
      quick: { type: 'boolean', default: false },
      'no-build': { type: 'boolean', default: false },
    },
  })
  const isKnown = (name: string): name is Architecture => Object.hasOwn(architectures, name)
  const unknown = values.arch.find((name) => !isKnown(name))
  if (unknown !== undefined) throw new Error(`--arch: there are no packages for "${unknown}"`)
  const chosen = values.npm ? [] : [...new Set(values.arch.filter(isKnown))]
  return {
    architectures: chosen,
    hasImage: values.image,
    isQuick: values.quick,
    isBuilt: values['no-build'],
  }
}

async function main(): Promise<number> {
  let options: Options
  try {
    options = readOptions()
    // Check for umoci now, so that the run does not fail after minutes of compressing.
    if (options.hasImage) await runTool('umoci', ['--version'])
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${usage}`)
    return 2
  }
  const startedAt = performance.now()
  const passed = await runSteps(packageSteps(options))
  for (const scratch of options.architectures) {
    rmSync(join(packages, scratch), { recursive: true, force: true })
  }
  const took = formatSeconds(performance.now() - startedAt)
  console.log(`\n${passed ? 'packed dist/packages/' : 'FAILED'} after ${took}`)
  return passed ? 0 : 1
}

if (import.meta.main) process.exitCode = await main()
