// Runs the conformance suite for jobs in every client language. A failure means that a job behaves
// differently in one of them.

import { type TestContext, test } from 'node:test'
import { type Program, runJobConformance } from '../conformance/job-suite.ts'
import { buildGoDriver, findPythonDriver, typescriptDriver } from './drivers.ts'

/**
 * Prepares a language's driver program. If its tools are missing, it skips the test and returns
 * undefined.
 */
type Prepare = (t: TestContext) => Promise<Omit<Program, 'language'> | undefined>

const languages: Readonly<Record<string, Prepare>> = {
  typescript: () => Promise.resolve(typescriptDriver),
  async go(t) {
    const driver = await buildGoDriver(t)
    return driver && { ...driver, isTyped: true }
  },
  python: (t) => findPythonDriver(t, 'recent'),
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
