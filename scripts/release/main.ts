// `npm run release` builds and checks all files of a release in dist/packages/. It uploads nothing.

import { globSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { libraries, readLibraryManifest } from '../build-libraries.ts'
import {
  dist,
  nameAndSize,
  PackageFailure,
  packages,
  runTool,
  step,
  tar,
  version,
  writeChecksums,
} from '../package-files.ts'
import { buildPackages } from '../package.ts'
import { runSteps } from '../steps.ts'
import { siteSteps } from './site.ts'
import { runNodeTool, runPython } from './tools.ts'

const usage = `usage: npm run release -- [OPTION...]
  --tag NAME     refuse unless the checkout is unchanged, and this tag names its version
  --node SOURCE  nodejs.org (the default), or conda-forge, which leaves out arm64
  --base PATH    the path under which the site will be served; default: /
  --quick        do not compress the large archives`

const flags = {
  tag: { type: 'string' },
  node: { type: 'string', default: 'nodejs.org' },
  base: { type: 'string', default: '/' },
  quick: { type: 'boolean', default: false },
} as const

const again = 'npm run release'

async function checkVersion(tag: string | undefined): Promise<string> {
  for (const library of libraries) {
    if (readLibraryManifest(library).version === version) continue
    throw new PackageFailure(`${library.manifest} does not have the version ${version}`)
  }
  if (tag === undefined) return version
  if (tag !== `v${version}`) throw new PackageFailure(`the tag must be v${version}, not ${tag}`)
  const changes = await runTool('git', ['status', '--short'])
  if (changes !== '') throw new PackageFailure(`these files are not committed:\n${changes}`)
  return tag
}

async function checkNpmPackages(tool: string, args: readonly string[]): Promise<string> {
  const tarballs = globSync(join(packages, '*.tgz'))
  for (const tarball of tarballs) await runNodeTool(tool, [tarball, ...args])
  return `${tarballs.length} packages`
}

async function checkWheels(): Promise<string> {
  const wheels = globSync(join(packages, '*.whl'))
  await runPython(['-m', 'twine', 'check', '--strict', ...wheels])
  return `${wheels.length} wheels`
}

async function packSite(): Promise<string> {
  const file = join(packages, `schedd-site-${version}.tar.gz`)
  await tar(['-czf', file, '-C', dist, 'site'])
  return nameAndSize(file)
}

async function main(): Promise<number> {
  let options: { tag?: string; node: string; base: string; quick: boolean }
  try {
    options = parseArgs({ options: flags }).values
  } catch (error) {
    console.error(`${(error as Error).message}\n${usage}`)
    return 2
  }
  const { tag, node, base, quick } = options
  if (!(await runSteps([step('the version', () => checkVersion(tag), again)]))) return 1
  const args = ['--image', `--node=${node}`, '--arch=x64']
  if (node === 'nodejs.org') args.push('--arch=arm64')
  if (quick) args.push('--quick')
  const code = await buildPackages(args)
  if (code !== 0) return code
  const passed = await runSteps([
    step('publint', () => checkNpmPackages('publint', ['--strict']), again),
    step('arethetypeswrong', () => checkNpmPackages('attw', ['--no-definitely-typed']), again),
    step('twine check', checkWheels, again),
    ...siteSteps(base),
    step('site: the archive', packSite, again),
    step('checksums', writeChecksums, again),
  ])
  if (passed) console.log(`\nthe release ${version} is in dist/packages/`)
  return passed ? 0 : 1
}

process.exitCode = await main()
