// Sends a job from a producer of each language and version to a worker of each, through today's
// server. A failure means that upgrading one part of a system delays or fails the jobs of another.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { clientFor, clusterFor } from '#test-cluster/rig/cluster-fixture'
import { goFor } from '#test-cluster/rig/servers/go'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { goProgram, nodeProgram, pythonProgram } from './mixed-programs.ts'
import { checkout, type Project, run, withEnv } from './project.ts'

interface Program {
  /** The language and the version, such as `go-today`. It is also the name of its worker's job. */
  readonly name: string
  readonly command: readonly string[]
  readonly project: Project
}

/** Skips the test and returns undefined if a tool is missing. */
async function buildPrograms(t: TestContext): Promise<Program[] | undefined> {
  const [go, python] = [await goFor(t), await pythonFor(t)]
  if (go === undefined || python === undefined) return undefined
  const folder = mkdtempSync(join(tmpdir(), 'schedd-mixed-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const goSource = join(folder, 'main.go')
  writeFileSync(goSource, goProgram)
  const programs: Program[] = []
  for (const release of [lastRelease, undefined]) {
    const cwd = release === undefined ? checkout : await orSkip(t, unpackReleased(release))
    if (cwd === undefined) return undefined
    const version = release?.version ?? 'today'
    const env = { ...compileCache, ...pythonEnv, PYTHONPATH: join(cwd, 'clients/python/src') }
    const project = { cwd, env, signal: t.signal }
    const binary = join(folder, version)
    const goModule = { ...project, cwd: join(cwd, 'clients/go'), env: go.env }
    await run(goModule, ['go', 'build', '-o', binary, goSource])
    const commands = {
      node: [process.execPath, '--input-type=module', '--eval', nodeProgram],
      python: [python, '-c', pythonProgram],
      go: [binary],
    }
    for (const [language, command] of Object.entries(commands))
      programs.push({ name: `${language}-${version}`, command, project })
  }
  return programs
}

function startWorker(t: TestContext, { name, command, project: { cwd, env } }: Program): void {
  const [file, ...args] = [...command, 'work', name]
  const worker = spawn(file, args, { cwd, env, stdio: ['ignore', 'ignore', 'inherit'] })
  const ended = once(worker, 'exit')
  t.after(async () => {
    worker.kill('SIGKILL')
    await ended
  })
}

test('every producer reaches every worker without a wait', withColdCache, async (t) => {
  const built = await buildPrograms(t)
  if (built === undefined) return
  const cluster = await clusterFor(t, { nodes: 1 })
  await cluster.start()
  const client = clientFor(t, cluster)
  const [node] = cluster.nodes
  const programs = built.map((one) => {
    const endpoint = one.name.startsWith('node') ? node?.client : `http://${node?.admin}`
    return { ...one, project: withEnv(one.project, { SCHEDD_ENDPOINTS: endpoint }) }
  })
  const names = programs.map(({ name }) => name)
  for (const { name, command, project } of programs)
    await run(project, [...command, 'send', name, ...names])
  for (const program of programs) startWorker(t, program)

  for (const id of names.flatMap((producer) => names.map((worker) => `${producer}.${worker}`))) {
    await client.waitTask(id, { timeoutMs: 60_000 })
    const { state, snoozeCount, result } = await client.getTask(id)
    assert.deepEqual({ id, state, snoozeCount }, { id, state: 'COMPLETED', snoozeCount: 0 })
    const order = JSON.parse(Buffer.from(result?.data ?? []).toString()) as Record<string, unknown>
    assert.equal(order['number'], 7, id)
    // A default of Python reaches other languages, and stays unset in Python.
    if (!id.startsWith('python')) continue
    assert.equal(order['currency'], id.includes('.node') ? 'EUR' : undefined, id)
  }
})
