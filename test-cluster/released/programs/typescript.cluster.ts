// Runs the TypeScript examples and public tests of each release against today's client and test
// kit. A failure means that upgrading the package breaks a program.

import assert from 'node:assert/strict'
import { existsSync, globSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { thriftyFlags } from '../../../scripts/test-runner/test-process.ts'
import { lastRelease, releases, testedReleases } from '../released-program.ts'
import { clusterFor } from '../../rig/cluster-fixture.ts'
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
  buildCommand(choice, names) {
    const flag = choice === 'only' ? '--test-name-pattern' : '--test-skip-pattern'
    const patterns = names.map((name) => `${flag}=${name.replaceAll(/[^\w ]/g, '\\$&')}`)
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

test('the TypeScript examples of all releases compile and run', async (t) => {
  const projects = new Map<string, Project>()
  for (const release of releases) {
    const project = await projectFor(t, release, copied)
    if (project === undefined) return
    upgradePackages(project)
    projects.set(release.version, project)
  }
  // One compilation for all releases checks today's sources only once.
  const last = projects.get(lastRelease.version) as Project
  const include = [...projects.values()].flatMap(({ cwd }) =>
    typedPrograms.map((path) => join(cwd, path)),
  )
  writeFileSync(
    join(last.cwd, 'programs.json'),
    JSON.stringify({ extends: './tsconfig.json', include }),
  )
  await run(last, [node, 'node_modules/.bin/tsc', '--singleThreaded', '-p', 'programs.json'])

  const cluster = await clusterFor(t, { nodes: 1 })
  await cluster.start()
  const [endpoint = ''] = cluster.endpoints
  for (const [version, project] of projects) {
    await t.test(`the worker of ${version} greets`, async () => {
      const worker = [node, 'sdk/examples/worker.ts', endpoint]
      await assertGreets(project, worker, [node, 'sdk/examples/greet.ts', 'Ada', endpoint])
      if (!existsSync(join(project.cwd, 'examples/hello.ts'))) return
      const connected = withEnv(project, { SCHEDD_ENDPOINTS: endpoint })
      assert.match(await run(connected, [node, 'examples/hello.ts']), /hello Ada/)
    })
  }
})

for (const release of testedReleases) {
  test(`the TypeScript tests of ${release.version} pass`, async (t) => {
    const project = await projectFor(t, release, copied)
    if (project === undefined) return
    upgradePackages(project)
    await checkSuite(t, release, project, suite)
  })
}
