// `npm run find-bugs -- emulated-servers` plays the operator's pages of the manual in emulated
// Debian guests, with a live systemd and Docker. The exit code is 0 for a pass, 1 for a failure, 2
// for wrong arguments and 4 for a missing tool.

import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'
import { buildBaseImage } from './base-image.ts'
import { checkHost } from './host-tools.ts'
import { playInOrder, withPrerequisites } from './running-order.ts'
import { scenes } from './scenes/index.ts'
import { type Scene, Stage, type Workplace } from './stage.ts'
import { buildSupplies } from './supplies.ts'

const usage = `npm run find-bugs -- emulated-servers [--scenes NAME,…] [--jobs N] [--out FOLDER]
  --scenes  play only these, starting from the snapshots of an earlier run where possible
  --jobs    how many scenes play at once (2)
  --out     the folder for transcripts, logs and snapshots

${scenes.map(({ name, claim }) => `  ${name.padEnd(18)}${claim}.`).join('\n')}`

const { values } = parseArgs({
  options: {
    scenes: { type: 'string', default: scenes.map(({ name }) => name).join(',') },
    jobs: { type: 'string', default: '2' },
    out: { type: 'string', default: join(tmpdir(), 'schedd-machine') },
    help: { type: 'boolean', default: false },
  },
})

const formatMinutes = (sinceMs: number): string =>
  `${((performance.now() - sinceMs) / 60_000).toFixed(1)} min`

process.exitCode = await main().catch((error: unknown) => {
  if (!(error instanceof MissingTool)) throw error
  console.log(error.message)
  return 4
})

async function main(): Promise<number> {
  const names = new Set(values.scenes.split(','))
  const chosen = scenes.filter(({ name }) => names.has(name))
  const jobs = Number(values.jobs)
  if (values.help || chosen.length < names.size || !(jobs >= 1)) {
    console.log(usage)
    return values.help ? 0 : 2
  }
  checkHost()
  const startMs = performance.now()
  console.log('Building the guest image and the packages, unless they are cached.')
  const workplace = await prepareWorkplace(resolve(values.out))
  console.log(`Each scene writes its transcript to ${workplace.out}/SCENE/transcript.log.\n`)
  const planned = withPrerequisites(chosen, ({ name }) =>
    existsSync(join(workplace.snapshots, name)),
  )
  const verdicts = await playInOrder(planned, jobs, (scene) => playScene(scene, workplace))
  for (const [{ name }, verdict] of verdicts) {
    if (verdict === 'skipped') console.log(`skipped ${name}, because a scene that it needs failed`)
  }
  const passed = [...verdicts.values()].filter((verdict) => verdict === 'passed').length
  console.log(`\n${passed} of ${planned.length} scenes passed in ${formatMinutes(startMs)}.`)
  return passed === planned.length ? 0 : 1
}

async function prepareWorkplace(out: string): Promise<Workplace> {
  const allSnapshots = join(out, 'snapshots')
  mkdirSync(allSnapshots, { recursive: true })
  const baseImage = await buildBaseImage()
  const { disk, packagesHash } = await buildSupplies(out)
  // A snapshot has schedd installed, so it is useless once a package has changed.
  const current = hash('sha256', baseImage + packagesHash).slice(0, 8)
  for (const name of readdirSync(allSnapshots).filter((each) => each !== current)) {
    rmSync(join(allSnapshots, name), { recursive: true })
  }
  const snapshots = join(allSnapshots, current)
  mkdirSync(snapshots, { recursive: true })
  return { baseImage, suppliesDisk: disk, snapshots, out }
}

async function playScene(scene: Scene, workplace: Workplace): Promise<boolean> {
  const startMs = performance.now()
  const stage = new Stage(scene, workplace)
  const report = (verdict: string, details: readonly string[]): void => {
    const head = `${verdict.padEnd(8)}${scene.name.padEnd(18)}${formatMinutes(startMs).padStart(8)}`
    console.log([`${head}  ${scene.claim}.`, ...details].join('\n').replaceAll('\n', '\n        '))
  }
  try {
    await stage.play()
    report('ok', stage.remarks)
    return true
  } catch (error) {
    report('FAILED', [error instanceof Error ? (error.stack ?? error.message) : String(error)])
    return false
  }
}
