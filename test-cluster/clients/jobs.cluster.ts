// If this breaks, a job means something else in one language than in another.
// Covers: sdk/jobs/ test-cluster/conformance/ clients/python/ clients/go/

import { type TestContext, test } from 'node:test'
import { type Program, runJobConformance } from '../conformance/job-suite.ts'
import { buildGoDriver, findPythonDriver, typescriptDriver } from './drivers.ts'

/** Undefined: its tools are missing, and it has skipped its test. */
type Prepare = (t: TestContext) => Promise<Omit<Program, 'language'> | undefined>

const languages: Readonly<Record<string, Prepare>> = {
  typescript: () => Promise.resolve({ ...typescriptDriver, protocol: 'grpc' }),
  async go(t) {
    const driver = await buildGoDriver(t)
    return driver && { ...driver, protocol: 'rest', isTyped: true }
  },
  async python(t) {
    const driver = await findPythonDriver(t, 'recent')
    return driver && { ...driver, protocol: 'rest' }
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
