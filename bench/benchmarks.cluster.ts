// Runs each benchmark once at a tiny size, without checking its figures. A failure means that the
// manual's figures can no longer be reproduced.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { promisify } from 'node:util'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { thriftyFlags } from '../scripts/test-runner/test-process.ts'
import { ipProgram, offlineNamespaces } from '../test-cluster/search/chaos/programs.ts'
import { keepLogsOnFailure } from '../test-cluster/rig/node-logs.ts'
import { debianProgram } from '../test-cluster/rig/servers/debian-packages.ts'
import { orSkip } from '../test-cluster/rig/servers/missing-tool.ts'
import { agedMidnight } from './aged/midnight.ts'
import { agedBacklog } from './aged/restarts.ts'
import { parseArguments } from './arguments.ts'
import { Barrier } from './barrier.ts'
import { scenarios } from './catalog.ts'
import { countScenarios } from './counts/scenarios.ts'
import { Lab } from './lab.ts'
import { failover } from './scenarios/failover.ts'

/** One scene is enough to check how Python's slow workers are driven. `growth` is too heavy. */
const leftOut = ['processes-4', 'python-enqueue', 'python-backlog', 'growth', failover.name]
const onSharedNode = scenarios.filter(
  ({ name }) => !leftOut.includes(name) && !/^(aged|count)-/.test(name),
)

describe('the benchmarks', { concurrency: true }, () => {
  test('the scenarios run on one node of sixteen shards', async (t) => {
    const lab = await Lab.open({ nodes: 1, directory: tmpdir(), smoke: true })
    keepLogsOnFailure(t, lab.cluster.processes)
    t.after(() => lab.close())
    assert.equal((await lab.terms()).length, 16)
    for (const scenario of onSharedNode) {
      await t.test(`${scenario.name} has figures, and loses nothing`, async (each) => {
        const options = parseArguments(['--smoke', '--tasks=48'])
        await lab.sink.clear()
        const given = { ...options, barrier: new Barrier(1), run: '0' }
        const result = await orSkip(each, scenario.run(lab, given))
        if (result === undefined) return
        assert.deepEqual(result.faults, [])
        assert.ok(result.figures.some(({ value }) => value > 0))
      })
    }
  })

  test('the counting benchmarks see what both threads and the log do', async (t) => {
    const { nodeArguments = [] } = countScenarios[0] ?? {}
    const lab = await Lab.open({ nodes: 1, directory: tmpdir(), smoke: true, nodeArguments })
    keepLogsOnFailure(t, lab.cluster.processes)
    t.after(() => lab.close())
    for (const scenario of countScenarios) {
      const options = parseArguments(['--smoke', '--tasks=16'])
      const given = { ...options, barrier: new Barrier(1), run: scenario.name }
      const { figures, faults } = await scenario.run(lab, given)
      assert.deepEqual(faults, [])
      const read = (name: string) => figures.find((figure) => figure.name === name)?.value ?? 0
      assert.ok(read('main thread allocates') > 0 && read('main thread turns') > 0, scenario.name)
      if (scenario.name === 'count-call') assert.ok(read('log writes') >= 1_000)
      if (scenario.name === 'count-webhook') assert.ok(read('webhooks thread allocates') > 1_000)
    }
  })

  test('the realistic midnight reaches every healthy host', async (t) => {
    const tools = Promise.all([offlineNamespaces(), ipProgram(), debianProgram('nginx')])
    if ((await orSkip(t, tools)) === undefined) return
    const args = 'main.ts midnight --realistic --smoke --nodes=1 --tasks=80 --hosts=75'.split(' ')
    const options = { cwd: import.meta.dirname, signal: t.signal }
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [...thriftyFlags, ...args],
      options,
    )
    assert.ok(Number(/connections for each host +(\S+)/.exec(stdout)?.[1]) > 0.3, stdout)
  })

  test('the command reports on the other benchmarks', async (t) => {
    const file = join(temporaryDirectory(t), 'result.json')
    for (const [nodes, benchmarks] of [
      [1, [agedMidnight, agedBacklog]],
      [3, [failover]],
    ] as const) {
      const names = benchmarks.map(({ name }) => name)
      const args = [
        ...thriftyFlags,
        'main.ts',
        ...names,
        '--smoke',
        '--tasks=100',
        '--stored=1000',
        '--disk=cloud',
        `--directory=${temporaryDirectory(t)}`,
        `--nodes=${nodes}`,
        `--json=${file}`,
      ]
      const options = { cwd: import.meta.dirname, signal: t.signal }
      await promisify(execFile)(process.execPath, args, options).catch((error) =>
        assert.fail(`${error}\n${error.stdout}`),
      )
      const { measured } = JSON.parse(readFileSync(file, 'utf8')) as {
        measured: { name: string; rows: unknown[] }[]
      }
      assert.deepEqual(
        measured.filter(({ rows }) => rows.length > 0).map(({ name }) => name),
        names,
      )
    }
  })
})
