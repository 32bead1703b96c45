// The entry point of `npm run bench -- record`. It runs the passes of the plan that recording.json
// lacks, so an interrupted run continues. Delete that file for other code or another machine.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { machineTimes } from '../machine-load.ts'
import { listArguments, plan, type Step, type StepName } from './plan.ts'
import { addPass, readRecording, type Report, writeRecording } from './recording.ts'

const root = join(import.meta.dirname, '..', '..')
const product = 'base cli engine proto raft sdk storage :!*.test.ts :!*.md :!sdk/testing'.split(' ')
/** A pass is not recorded if the hypervisor has taken more of the CPU than this. */
const stolenShareMax = 0.05

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    directory: { type: 'string', default: tmpdir() },
    passes: { type: 'string', default: '3' },
  },
})

function stop(reason: string): never {
  console.error(reason)
  process.exit(2)
}

function runPass(name: StepName, pass: number): Report | undefined {
  const commit = readRecording()?.commit ?? 'HEAD'
  if (spawnSync('git', ['diff', '--quiet', commit, '--', ...product], { cwd: root }).status !== 0) {
    stop(`The code differs from ${commit}. Commit it, and delete bench/record/recording.json.`)
  }
  const folder = mkdtempSync(join(tmpdir(), 'schedd-record-'))
  const file = join(folder, 'report.json')
  const step: Step = plan[name]
  const args = [...listArguments(step, pass, values.directory), '--json', file]
  console.log(`\n${name}, pass ${pass + 1}`)
  const before = machineTimes()
  try {
    // An invalid run still writes its report, and is recorded with its faults.
    spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' })
    const { stealMs, allMs } = machineTimes()
    const stolenShare = (stealMs - before.stealMs) / (allMs - before.allMs)
    const isDisturbed = step.isSimulated !== true && stolenShare > stolenShareMax
    if (isDisturbed || !existsSync(file)) {
      const reason = isDisturbed ? 'The hypervisor took too much CPU' : 'The benchmark failed'
      console.error(`${reason}, so this pass is not recorded. Run the command again.`)
      return undefined
    }
    return JSON.parse(readFileSync(file, 'utf8')) as Report
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const known = Object.keys(plan) as StepName[]
const named = positionals.map(
  (word) => known.find((name) => name === word) ?? stop(`The steps are ${known.join(', ')}.`),
)
if (!/^\d+$/.test(values.passes)) stop('--passes: must be a whole number')
for (let pass = 0; pass < Number(values.passes); pass += 1) {
  for (const name of named.length > 0 ? named : known) {
    const doneCount = readRecording()?.steps[name]?.passes ?? 0
    if (pass < doneCount || pass >= plan[name].passes) continue
    const report = runPass(name, doneCount)
    if (report === undefined) process.exitCode = 1
    else writeRecording(addPass(readRecording(), name, report))
  }
}
