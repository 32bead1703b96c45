// `npm run package` builds all release packages in dist/packages/: the npm packages, the wheel of
// the Python client, and for each architecture a tarball, a Debian package, a server wheel and
// optionally an OCI image. build.ts compiles the code.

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
import { buildSteps, libraryBuildSteps } from './build.ts'
import { clientLibrary, libraries, type Library, readLibraryManifest } from './build-libraries.ts'
import { commonJsFolder } from './npm-exports.ts'
import { aptScratch } from './package-apt.ts'
import { makeDebianPackage } from './package-debian.ts'
import { gatherDependencies, strip } from './package-dependencies.ts'
import {
  type Architecture,
  architectures,
  copy,
  dist,
  nameAndSize,
  PackageFailure,
  packages,
  runTool,
  step,
  tarGzip,
  type Target,
  version,
  write,
  writeChecksums,
} from './package-files.ts'
import { makeImage } from './package-image.ts'
import { addLibatomic, libatomicFolder, libatomicMissing } from './package-libatomic.ts'
import { writeManuals } from './package-manuals.ts'
import {
  fetchCondaNode,
  type FetchedNode,
  fetchOfficialNode,
  type NodeSource,
  nodeSources,
} from './package-node.ts'
import { packageFolders, packLibrary, packServer } from './package-npm.ts'
import { writeBillOfMaterials } from './package-sbom.ts'
import { unitTemplate } from './package-units.ts'
import { packClientWheel, packServerWheel } from './package-wheels.ts'
import { commandNames } from './start-file.ts'
import { root, runSteps, formatSeconds, type Step } from './steps.ts'

const usage = `usage: npm run package -- [OPTION...]
  --arch NAME    x64 (the default) or arm64; may be repeated
  --node SOURCE  where the Node of the tarball, wheel, Debian package and image comes from:
                 nodejs.org (the default), or conda-forge, which is older, is only for x64,
                 and needs micromamba
  --image        an OCI image too; needs umoci and apt-get
  --npm          only the npm packages
  --client       only the Node client, which takes seconds
  --testing      only the Node client and @schedd/testing, which also takes seconds
  --quick        do not compress the large archives
  --no-build     pack dist/ as "npm run build" left it`

interface Options {
  readonly architectures: readonly Architecture[]
  readonly nodeSource: NodeSource
  readonly libraries: readonly Library[]
  readonly hasServer: boolean
  readonly hasImage: boolean
  readonly isQuick: boolean
  readonly isBuilt: boolean
}

const nodeScratch = join(packages, 'node')
const nodes = new Map<Architecture, FetchedNode>()

function packageSteps(options: Options): Step[] {
  const { architectures, hasServer } = options
  const build = hasServer ? buildSteps() : libraryBuildSteps(options.libraries)
  return [
    ...(options.isBuilt ? [] : build),
    step('empty dist/packages/', () => emptyPackages(options)),
    // The npm packages come first, so that a machine which cannot download Node still gets them.
    ...options.libraries.map((each) =>
      step(`npm: ${readLibraryManifest(each).name}`, () => packLibrary(each)),
    ),
    ...(hasServer ? [step('npm: schedd', () => packServer(options.isQuick))] : []),
    ...(architectures.length === 0 ? [] : [step('wheel: schedd-client', () => packClientWheel())]),
    ...architectures.flatMap((architecture) => listArchitectureSteps(architecture, options)),
    step('checksums', writeChecksums),
  ]
}

async function fetchNodeOnce(architecture: Architecture, options: Options): Promise<FetchedNode> {
  const known = nodes.get(architecture)
  if (known !== undefined) return known
  const fetchNode = options.nodeSource === 'conda-forge' ? fetchCondaNode : fetchOfficialNode
  const node = await fetchNode(architecture, join(nodeScratch, architecture))
  await strip(globSync(join(node.folder, '{bin,lib}/*')), architecture)
  const complete = await addLibatomic(node, architecture)
  nodes.set(architecture, complete)
  return complete
}

async function gatherNode({ architecture, home }: Target, options: Options): Promise<string> {
  const { folder, ingredients } = await fetchNodeOnce(architecture, options)
  copy(folder, join(home, 'node'))
  return `${ingredients[0]?.version} from ${options.nodeSource}`
}

function listArchitectureSteps(architecture: Architecture, options: Options): Step[] {
  const { hasImage, isQuick } = options
  const scratch = join(packages, architecture)
  const home = join(scratch, `schedd-${version}-linux-${architecture}`)
  const target = { architecture, scratch, home, isQuick }
  const own = (name: string, run: (target: Target) => Promise<string> | string): Step =>
    step(`${architecture}: ${name}`, () => run(target))
  return [
    own('the program and its configuration', gatherProgram),
    own('Node', (each) => gatherNode(each, options)),
    own('dependencies and broker drivers', gatherDependencies),
    own('manual, man pages, completion, licences', writeManuals),
    own('bill of materials', async () =>
      writeBillOfMaterials(architecture, await fetchNodeOnce(architecture, options)),
    ),
    own('tarball', makeTarball),
    own('wheel', (each) => packServerWheel(each, commandNames)),
    own('Debian package', makeDebianPackage),
    ...(hasImage ? [own('OCI image', makeImage)] : []),
  ]
}

function emptyPackages(options: Options): string {
  const needed = options.hasServer ? ['bin'] : options.libraries.map(({ folder }) => folder)
  const isBuilt = needed.every((folder) => existsSync(join(dist, folder)))
  if (!isBuilt) throw new PackageFailure('run "npm run build" first')
  rmSync(packages, { recursive: true, force: true })
  mkdirSync(packages, { recursive: true })
  return ''
}

function gatherProgram({ home }: Target): string {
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
  for (const name of commandNames) {
    const module = `bin/${name}.js`
    const lines = [
      '#!/bin/sh',
      `# Starts ${name} on the Node that came with it, from wherever a link leads here.`,
      'home=$(dirname "$(dirname "$(readlink -f "$0")")")',
      '# The home of the user schedd is the data directory, which must hold nothing else.',
      '[ "$HOME" != /var/lib/schedd ] || export NODE_DISABLE_COMPILE_CACHE=1',
      '# Node needs libatomic, which minimal systems lack. Ask the loader if it finds one.',
      'case $(LD_TRACE_LOADED_OBJECTS=1 "$home/node/bin/node" --version) in',
      `*'${libatomicMissing}'*)`,
      `  export LD_LIBRARY_PATH="\${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$home/node/${libatomicFolder}" ;;`,
      'esac',
      `exec "$home/node/bin/node" "$home/${module}" "$@"`,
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

function readOptions(args: string[]): Options {
  const { values } = parseArgs({
    args,
    options: {
      arch: { type: 'string', multiple: true, default: ['x64'] },
      node: { type: 'string', default: 'nodejs.org' },
      client: { type: 'boolean', default: false },
      testing: { type: 'boolean', default: false },
      image: { type: 'boolean', default: false },
      npm: { type: 'boolean', default: false },
      quick: { type: 'boolean', default: false },
      'no-build': { type: 'boolean', default: false },
    },
  })
  const isKnown = (name: string): name is Architecture => Object.hasOwn(architectures, name)
  const unknown = values.arch.find((name) => !isKnown(name))
  if (unknown !== undefined) throw new Error(`--arch: there are no packages for "${unknown}"`)
  const nodeSource = nodeSources.find((name) => name === values.node)
  if (nodeSource === undefined) throw new Error(`--node must be ${nodeSources.join(' or ')}`)
  const hasServer = !values.client && !values.testing
  const chosen = values.npm || !hasServer ? [] : [...new Set(values.arch.filter(isKnown))]
  return {
    architectures: chosen,
    nodeSource,
    libraries: values.client && !values.testing ? [clientLibrary] : libraries,
    hasServer,
    hasImage: values.image,
    isQuick: values.quick,
    isBuilt: values['no-build'],
  }
}

/** Runs the command with these arguments, and returns its exit code. */
export async function buildPackages(args: string[]): Promise<number> {
  let options: Options
  try {
    options = readOptions(args)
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
  for (const scratch of [nodeScratch, aptScratch]) rmSync(scratch, { recursive: true, force: true })
  const took = formatSeconds(performance.now() - startedAt)
  console.log(`\n${passed ? 'packed dist/packages/' : 'FAILED'} after ${took}`)
  return passed ? 0 : 1
}

if (import.meta.main) process.exitCode = await buildPackages(process.argv.slice(2))
