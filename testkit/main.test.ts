// Tests the test kit's standalone program. A failure means that tests in other languages cannot
// start `schedd-testing`, move its clock or stop it.
// Run: slow

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { request } from 'node:http'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'

const main = join(import.meta.dirname, 'main.ts')
const json = { 'content-type': 'application/json' }

test('schedd-testing serves the API and the clock until it is stopped', async (t) => {
  const child = spawn(process.execPath, [main, '--start-time', '2030-01-01T00:00:00Z'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.after(() => child.kill('SIGKILL'))
  const [line] = await once(createInterface(child.stdout), 'line')
  const { url, time } = JSON.parse(String(line)) as Record<string, string>
  const advance = `${url}/v1/testing/clock:advance`
  const call = async (to: string, body?: string, headers: object = json): Promise<string> => {
    const init = body === undefined ? {} : { method: 'POST', body, headers: { ...headers } }
    const response = await fetch(to, init)
    return `${response.status} ${await response.text()}`.trim()
  }

  await t.test('the clock moves by a duration and to a time, and a task becomes due', async () => {
    assert.equal(time, '2030-01-01T00:00:00.000Z')
    const tasks = `${url}/v1/namespaces/default/tasks`
    const task = { taskId: 'a', target: { worker: {} }, scheduleTime: '2030-02-01T00:00:00Z' }
    assert.match(await call(tasks, JSON.stringify({ task })), /^200 /)
    assert.equal(
      await call(advance, '{"duration":"30d"}'),
      '200 {"time":"2030-01-31T00:00:00.000Z"}',
    )
    assert.match(await call(`${tasks}/a`), /TASK_STATE_PENDING/)
    await call(advance, '{"time":"2030-02-01T01:00:00+01:00"}')
    assert.match(await call(`${tasks}/a`), /TASK_STATE_READY/)
  })

  await t.test('a bad request is explained, and moves nothing', async () => {
    assert.match(await call(advance, '{"duration":"30"}'), /^400 .*duration: .* has no unit/)
    assert.match(await call(advance, '{"time":"2020-01-01T00:00:00Z"}'), /^400 .*never goes back/)
    const bodies = ['', '{', 'null', '{}', '{"duration":5}', '{"duration":"1s","time":"1s"}']
    for (const body of [...bodies, ' '.repeat(5_000)]) {
      assert.match(await call(advance, body), /^400 .*send \{/, body)
    }
    assert.match(await call(advance), /^405 /)
    assert.match(await call(advance, '{"duration":"1s"}', {}), /^415 /)
    const ofPage = { ...json, host: 'page.example.com', origin: 'http://page.example.com' }
    const sent = request(advance, { method: 'POST', headers: ofPage }).end('{"duration":"1s"}')
    const [response] = await once(sent, 'response')
    assert.equal(response.resume().statusCode, 403)
    assert.equal(await call(`${url}/v1/testing/clock`), '200 {"time":"2030-02-01T00:00:00.000Z"}')
  })

  await t.test(
    'the clock still waits for a polling worker after a stall of the machine',
    async () => {
      const tasks = `${url}/v1/namespaces/default/tasks`
      const poll = { workerId: 'w', queues: ['default'], handlers: ['mail'], wait: '0.001s' }
      const lease = (): Promise<string> => call(`${tasks}:lease`, JSON.stringify(poll))
      const task = { taskId: 'b', target: { worker: { handler: 'mail' } } }
      await call(`${tasks}/a:cancel`, '{}')
      assert.equal(await lease(), '200 {"assignments":[]}')
      await call(tasks, JSON.stringify({ task }))
      child.kill('SIGSTOP')
      await sleep(2_100)
      const advancing = call(advance, '{"duration":"1d"}')
      child.kill('SIGCONT')
      // The worker is back after its usual pause between two polls.
      await Promise.race([advancing, sleep(250)])
      const leased = await lease()
      assert.match(leased, /"grantTime": ?"2030-02-01T/)
      const leaseToken = /"leaseToken": ?"(\d+)"/.exec(leased)?.[1]
      const report = JSON.stringify({ report: { leaseToken }, completed: {} })
      assert.match(await call(`${tasks}/b:complete`, report), /^200 /)
      assert.match(await advancing, /^200 .*2030-02-02T/)
    },
  )

  child.kill('SIGTERM')
  assert.deepEqual(await once(child, 'exit'), [0, null])
})

test('with --stdin, each line replaces the cluster, and the end of the input stops it', async (t) => {
  const child = spawn(process.execPath, [main, '--stdin'], { stdio: ['pipe', 'pipe', 'inherit'] })
  t.after(() => child.kill('SIGKILL'))
  const lines = createInterface(child.stdout)
  const open = async (startTime: string): Promise<Record<string, string>> => {
    child.stdin.write(`${JSON.stringify({ startTime })}\n`)
    return JSON.parse(String((await once(lines, 'line'))[0])) as Record<string, string>
  }
  const first = await open('2040-01-01T00:00:00Z')
  assert.match((await open('soon'))['error'] ?? '', /^startTime: /)
  assert.equal((await open('2030-01-01T00:00:00Z'))['time'], '2030-01-01T00:00:00.000Z')
  await assert.rejects(fetch(`${first['url']}/livez`))
  child.stdin.end()
  assert.deepEqual(await once(child, 'exit'), [0, null])
})

test('schedd-testing names a wrong flag and exits with 2', () => {
  const { status, stderr } = spawnSync(process.execPath, [main, '--rest-port', 'x'])
  assert.match(String(stderr), /^schedd-testing: --rest-port: must be 1 to 65535/)
  assert.equal(status, 2)
})
