// Runs the programs of sdk/examples against a real cluster, as users would. A failure means that
// the manual shows examples that do not work.

import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { clientFor, clusterFor, eventually } from '../rig/cluster-fixture.ts'

const run = promisify(execFile)
const at = (path: string): string => join(import.meta.dirname, path)
const worker = at('../../sdk/examples/worker.ts')
const greet = at('../../sdk/examples/greet.ts')

async function startCluster(t: TestContext): Promise<{ readonly endpoints: string[] }> {
  const cluster = await clusterFor(t, { nodes: 1, shards: 2 })
  await cluster.start()
  return { endpoints: [...cluster.endpoints] }
}

/** Resolves when the program has said that it is ready. */
async function startProgram(
  t: TestContext,
  file: string,
  args: readonly string[],
): Promise<ChildProcess> {
  const program = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  t.after(() => program.kill('SIGKILL'))
  let said = ''
  program.stdout.on('data', (text: Buffer) => (said += text.toString()))
  await eventually(file, () => Promise.resolve(said.includes('is ready') || `it says "${said}"`))
  return program
}

test('the examples meet; the worker ends what it has begun when it is stopped', async (t) => {
  const { endpoints } = await startCluster(t)
  const program = await startProgram(t, process.execPath, [worker, ...endpoints])
  const { stdout } = await run(process.execPath, [greet, 'Ada', ...endpoints])
  assert.equal(stdout, 'COMPLETED {"greeting":"hello Ada"}\n')
  const client = clientFor(t, { endpoints } as never)
  const { taskId } = await client.createTask({ worker: { handler: 'count' }, payload: { to: 20 } })
  await eventually('it is shown how far it is', async () => {
    const { task } = await client.call('GetTask', { taskId, view: 'VIEW_FULL' })
    return /of 20/.test(task?.inFlightAttempt?.progress ?? '') || 'it says nothing'
  })
  program.kill('SIGTERM')
  const [code] = (await once(program, 'exit')) as [number | null]
  assert.equal(code, 0)
  assert.equal((await client.getTask(taskId)).state, 'COMPLETED')
})
