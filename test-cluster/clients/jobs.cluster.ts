// If this breaks, a job means something else in one language than in another.
// Covers: sdk/jobs/ clients/conformance/jobs/ clients/python/ clients/go/

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { type Program, runJobConformance } from '../../clients/conformance/jobs/suite.ts'
import { goFor } from '../servers/go.ts'
import { pythonClient, pythonEnv, pythonFor } from '../servers/python.ts'

const scratch = mkdtempSync(join(tmpdir(), 'schedd-jobs-'))
after(() => rmSync(scratch, { recursive: true }))

/** Undefined: its tools are missing, and it has skipped its test. */
type Prepare = (t: TestContext) => Promise<Omit<Program, 'language'> | undefined>

const languages: Readonly<Record<string, Prepare>> = {
  typescript() {
    const args = [join(import.meta.dirname, '../../clients/conformance/jobs/typescript-program.ts')]
    return Promise.resolve({ command: process.execPath, args, protocol: 'grpc' })
  },
  async go(t) {
    const go = await goFor(t)
    if (go === undefined) return undefined
    const module = join(import.meta.dirname, '../../clients/go')
    const command = join(scratch, 'go-program')
    await go.run(`go build -o '${command}' ./internal/jobprogram`, module)
    return { command, env: go.env, protocol: 'rest', isTyped: true }
  },
  async python(t) {
    const command = await pythonFor(t, 'recent')
    const args = [join(pythonClient, 'tests/jobs_program.py')]
    return command === undefined ? undefined : { command, args, env: pythonEnv, protocol: 'rest' }
  },
}

test('the job layers pass the conformance suite', async (t) => {
  const chosen = process.env['LANGUAGES']?.split(',') ?? Object.keys(languages)
  const programs: Program[] = []
  for (const [language, prepare] of Object.entries(languages)) {
    if (!chosen.includes(language)) continue
    await t.test(`the ${language} program is at hand`, async (own) => {
      const program = await prepare(own)
      if (program !== undefined) programs.push({ ...program, language })
    })
  }
  await runJobConformance(t, programs)
})
