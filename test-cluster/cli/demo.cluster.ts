// Runs the demo of `npm start` as a newcomer would. Tasks must reach all three kinds of target, and
// Ctrl-C must stop every process.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import test from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { eventually } from '../rig/cluster-fixture.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { redisProgram } from '../servers/redis.ts'
import { claimPorts } from './dev-ports.ts'

const program = join(import.meta.dirname, '../../cli/main.ts')

/**
 * Returns the environment in which the demo finds Redis's server and client. Rejects with
 * MissingTool if they are unavailable.
 */
async function redisEnv(): Promise<NodeJS.ProcessEnv> {
  const [server, client] = [await redisProgram('redis-server'), await redisProgram('redis-cli')]
  const PATH = [dirname(server.path), dirname(client.path), process.env['PATH']].join(delimiter)
  return { ...server.env, ...client.env, PATH }
}

test('the demo shows a webhook, a worker and a broker, and ends', async (t) => {
  const redis = redisEnv()
  // Only the subtest for the broker needs it, and reports why it is missing.
  const env = { ...process.env, ...(await redis.catch(() => ({}))) }
  const directory = mkdtempSync(join(tmpdir(), 'schedd-demo-'))
  const where = ['--port', `${await claimPorts(t)}`, '--directory', directory]
  const demo = spawn(process.execPath, [program, 'dev', '--demo', ...where], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const ended = once(demo, 'exit')
  t.after(async () => {
    // Stopping the demo also stops its nodes and its broker.
    demo.kill('SIGTERM')
    await ended
    rmSync(directory, { recursive: true, force: true })
  })
  let said = ''
  demo.stdout.on('data', (text: Buffer) => (said += stripVTControlCharacters(text.toString())))
  // Four processes start first, which on a busy machine takes longer than any task may.
  while (!said.includes('Ctrl-C stops')) {
    await Promise.race([once(demo.stdout, 'data'), ended])
    assert.equal(demo.exitCode ?? demo.signalCode, null, said)
  }
  const arrivesBy = (kind: string) =>
    eventually(
      `a task arrives by ${kind}`,
      async () => {
        // The columns are the time, kind of target, task, attempt and delay.
        const line = new RegExp(`^ +[\\d:.]+ +${kind} +demo-\\S+ +1 +\\d+ ms$`, 'm')
        return line.test(said) || `it says\n${said}`
      },
      { timeoutMs: 120_000 },
    )
  await arrivesBy('webhook')
  await arrivesBy('worker')
  assert.match(said, /schedctl group get all-\w+\n/)
  assert.equal(said.match(/^ {2}node \d .* pid \d+$/gm)?.length, 3, said)
  await t.test('a task arrives by Redis', async (t) => {
    if ((await orSkip(t, redis)) !== undefined) await arrivesBy('Redis')
  })
  demo.kill('SIGINT')
  const [code] = (await ended) as [number | null]
  assert.equal(code, 0)
  assert.match(said, /\nstopped\n$/)
})
