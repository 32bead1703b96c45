// Runs the TypeScript examples and public tests of the last release against today's client and
// test kit. A failure means that upgrading the package breaks a program.

import assert from 'node:assert/strict'
import { globSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { thriftyFlags } from '../../../scripts/test-runner/test-process.ts'
import { lastRelease } from '../released-program.ts'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { assertGreets, checkout, run, type Project, projectFor, withEnv } from './project.ts'
import { checkSuite, type Suite } from './suite.ts'

const node = process.execPath
const billingTest = 'test-cluster/clients/billing.test.ts'
const copied = [
  '{package,tsconfig}.json',
  '{base,examples,proto,sdk,testkit}',
  'docs/guides/billing.md',
  'scripts/testing/{fast-check,seeds}.ts',
  billingTest,
]
const entryFiles = ['{sdk,sdk/receiver,testkit}/index.ts', 'sdk/frameworks/{hono,nestjs,next}.ts']
/**
 * These reach the client only through its entry files. The other files test its parts or the exact
 * messages that it sends to a scripted node, or they import parts of the server.
 */
const publicTests = [
  'testkit/!(main|deploy-model|deploy-orders|input-forms|settled-letters).test.ts',
  'sdk/{bulk-checks,worker-dedupe,frameworks/frameworks,jobs/job,receiver/postgres-store}.test.ts',
  billingTest,
]
const typedPrograms = ['examples', 'sdk/examples', 'sdk/jobs/job.test.ts']

/** Makes the entry files of the release's packages export today's code. */
function upgradePackages({ cwd }: Project): void {
  symlinkSync(join(checkout, 'node_modules'), join(cwd, 'node_modules'))
  for (const entry of globSync(entryFiles, { cwd })) {
    const today = relative(join(cwd, entry, '..'), join(checkout, entry))
    writeFileSync(join(cwd, entry), `export * from ${JSON.stringify(today)}\n`)
  }
}

const suite: Suite = {
  name: 'typescript',
  buildCommand(skipped) {
    const patterns = skipped.map(
      (name) => `--test-skip-pattern=${name.replaceAll(/[^\w ]/g, '\\$&')}`,
    )
    // One process for all files loads the test kit only once.
    const flags = ['--test-isolation=none', '--test-force-exit', '--test-reporter=tap']
    return [node, ...thriftyFlags, '--test', ...flags, ...patterns, ...publicTests]
  },
  passed: /^ *ok \d+ - (.*)/gm,
  sources: {
    files: publicTests,
    test: /^( *)(?:test|it)\((['"])(?<name>.*?)\2,(?<body>.*\{\n[^]*?)^\1\}/gm,
  },
}

test(`the TypeScript examples of ${lastRelease.version} compile and run`, async (t) => {
  const project = await projectFor(t, copied)
  if (project === undefined) return
  upgradePackages(project)
  const config = { extends: './tsconfig.json', include: typedPrograms }
  writeFileSync(join(project.cwd, 'programs.json'), JSON.stringify(config))
  await run(project, [node, 'node_modules/.bin/tsc', '--singleThreaded', '-p', 'programs.json'])

  const cluster = await clusterFor(t, { nodes: 1 })
  await cluster.start()
  const [endpoint = ''] = cluster.endpoints
  const worker = [node, 'sdk/examples/worker.ts', endpoint]
  await assertGreets(project, worker, [node, 'sdk/examples/greet.ts', 'Ada', endpoint])
  const connected = withEnv(project, { SCHEDD_ENDPOINTS: endpoint })
  assert.match(await run(connected, [node, 'examples/hello.ts']), /hello Ada/)
})

test(`the TypeScript tests of ${lastRelease.version} pass`, async (t) => {
  const project = await projectFor(t, copied)
  if (project === undefined) return
  upgradePackages(project)
  await checkSuite(t, project, suite)
})
