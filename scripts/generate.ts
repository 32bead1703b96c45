// `npm run generate` runs all code and page generators in dependency order. If a generator's
// interpreter is not installed, it is skipped with a message.

import { globSync } from 'node:fs'
import { root, runCommand, runSteps, type Step } from './steps.ts'

const patterns = [
  'proto/generate.ts',
  'scripts/*-generator/main.ts',
  'clients/*/generate.{ts,py}',
  'scripts/pages/list-*.ts',
]

/** list-invariants.ts only prints its list and writes no file. */
const exclude = ['**/*.test.ts', '**/list-invariants.ts']

async function buildGeneratorStep(path: string): Promise<Step[]> {
  const [name, program] = path.endsWith('.py') ? ['python3', 'python3'] : ['node', process.execPath]
  if (name !== 'node' && (await runCommand(program, ['--version'])).code !== 0) {
    console.log(`skip ${path}: ${name} is not on PATH, so its output may be out of date`)
    return []
  }
  const run: Step['run'] = async () => {
    const { code, output } = await runCommand(program, [path])
    return code === 0 ? { ok: true } : { ok: false, output }
  }
  return [{ name: path, again: `${name} ${path}`, run }]
}

const paths = patterns.flatMap((pattern) => globSync(pattern, { cwd: root, exclude }).sort())
const steps = await Promise.all(paths.map(buildGeneratorStep))
process.exitCode = (await runSteps(steps.flat())) ? 0 : 1
