// Runs the demo of `npm start` as a newcomer would. Tasks must reach all three kinds of target, and
// Ctrl-C must stop every process.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import test from 'node:test'
import { promisify, stripVTControlCharacters } from 'node:util'
import { SchedulerClient } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { keepLogFilesOnFailure } from '#test-cluster/rig/node-logs'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { redisProgram } from '#test-cluster/rig/servers/redis'
import { claimPorts } from './dev-ports.ts'

const program = join(import.meta.dirname, '../../../cli/main.ts')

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
  keepLogFilesOnFailure(t, directory)
  const port = await claimPorts(t)
  const where = ['--port', `${port}`, '--directory', directory]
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
  assert.ok(said.includes(`export SCHEDD_ENDPOINTS=http://127.0.0.1:${port + 2},`), said)
  assert.match(said, /schedctl group get all-\w+\n/)
  assert.equal(said.match(/^ {2}node \d .* pid \d+$/gm)?.length, 3, said)
  await t.test('a task arrives by Redis', async (t) => {
    if ((await orSkip(t, redis)) !== undefined) await arrivesBy('Redis')
  })
  await t.test(
    'the shop has jobs and dead letters, and a redrive completes its chains',
    async (t) => {
      const endpoint = `127.0.0.1:${port}`
      const client = new SchedulerClient({ endpoints: [endpoint], deadlineMs: 60_000 })
      t.after(() => client.close())
      const schedctl = async (words: string): Promise<string> =>
        (
          await promisify(execFile)(process.execPath, [
            program,
            '-e',
            endpoint,
            ...words.split(' '),
          ])
        ).stdout
      const reaches = (wanted: number, queue: string, state: 'COMPLETED' | 'FAILED') =>
        eventually(`${wanted} ${state} in ${queue}`, async () => {
          const { count } = await client.countTasks({ queues: [queue], states: [state] })
          return count >= wanted || `only ${count}`
        })
      await reaches(2, 'demo-billing', 'FAILED')
      assert.match(await schedctl('job list'), /charge-card.*sales-report.*send-receipt/s)
      await schedctl(/dlq redrive --queue \S+/.exec(said)?.[0] ?? '')
      await reaches(5, 'demo-mail', 'COMPLETED')
      await eventually(
        'the trial',
        async () => (await client.getTaskSteps('trial-ada')).length > 1 || 'not yet',
      )
      assert.match(
        await schedctl('task steps trial-ada'),
        /open-account +RUN +COMPLETED.* 2 +\{"plan":"trial"\}\ntrial +SLEEP/,
      )
      assert.match(await schedctl('task list --waits-for approval'), /refund-grace +WAITING/)
      assert.match(await schedctl('task signal refund-grace approval'), /has got the signal/)
      assert.match(
        await schedctl('task wait refund-grace').then(() => schedctl('task result refund-grace')),
        /refunded/,
      )
      await assert.rejects(schedctl('task signal refund-grace other'), { code: 4 })
    },
  )
  demo.kill('SIGINT')
  const [code] = (await ended) as [number | null]
  assert.equal(code, 0)
  assert.match(said, /\nstopped\n$/)
})
