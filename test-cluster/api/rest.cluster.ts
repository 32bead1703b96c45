// Tests the REST API on a real cluster. A failure means that someone with only curl cannot use it,
// or gets unclear errors.

import assert from 'node:assert/strict'
import { readdirSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { startRestFixture } from '../rig/rest-fixture.ts'

test('the API over REST', async (t) => {
  const { cluster, receiver, node, ask, target } = await startRestFixture(t)
  const tasks = 'namespaces/default/tasks'

  await t.test('a task is made, read, listed and delivered', async () => {
    const task = { taskId: 'now', scheduleTime: new Date().toISOString(), target, payload: 'aGk=' }
    const made = await ask('POST', tasks, { task: { ...task, labels: { tier: 'gold' } } })
    assert.equal(made.status, 200, JSON.stringify(made.json))
    const waited = await ask('GET', `${tasks}/now:wait?timeout=30s`)
    const { state } = waited.json['task'] as { state: string }
    assert.equal(state, 'TASK_STATE_COMPLETED')
    const query = 'filter.label_selector=tier%3Dgold&filter.states=TASK_STATE_COMPLETED'
    const listed = await ask('GET', `${tasks}?${query}`)
    assert.deepEqual(
      (listed.json['tasks'] as { taskId: string }[]).map(({ taskId }) => taskId),
      ['now'],
    )
    assert.equal(receiver.of('now').length, 1)
  })

  await t.test('what is wrong is named', async () => {
    const messageOf = async (...asked: Parameters<typeof ask>): Promise<[number, string]> => {
      const { status, json } = await ask(...asked)
      return [status, (json['error'] as { message: string }).message]
    }
    const late = { task: { taskId: 'late', scheduleTime: '2027-13-01T00:00:00Z', target } }
    const [status, message] = await messageOf('POST', tasks, late)
    assert.equal(status, 400)
    assert.match(message, /^task\.scheduleTime: /)
    assert.equal((await messageOf('GET', `${tasks}/none`))[0], 404)
    assert.match((await messageOf('GET', `${tasks}?filter.nope=1`))[1], /"filter\.nope"/)
    assert.deepEqual((await messageOf('PUT', `${tasks}/now`))[0], 405)
    assert.deepEqual((await messageOf('GET', 'nothing'))[0], 404)
    assert.equal((await messageOf('GET', `${tasks}/100%`))[0], 400)
  })

  await t.test('what is no path harms nobody', async () => {
    const [host = '', port = ''] = (node?.admin ?? '').split(':')
    for (const path of ['//', 'http://', '/v1//']) {
      const socket = connect(Number(port), host)
      socket.end(`GET ${path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n`)
      assert.match(String(Buffer.concat(await socket.toArray())), /^HTTP\/1.1 4/)
    }
  })

  await t.test('a page whose name was made to lead here is told nothing (ACCESS-6)', () =>
    askByOtherNames(node.admin),
  )

  await t.test('what a node keeps is for its own user', () => lookAtModes(cluster.directory))

  await t.test('a page of another origin can not write (HTTP-1)', async () => {
    const plain = { 'content-type': 'text/plain' }
    const { status } = await ask('POST', `${tasks}/now:cancel`, {}, plain)
    assert.equal(status, 415)
  })
})

async function askByOtherNames(admin: string): Promise<void> {
  const [host = '', port = ''] = admin.split(':')
  const askAs = async (name: string, path: string): Promise<string> => {
    const socket = connect(Number(port), host)
    const page = `host: ${name}:${port}\r\naccept-language: en`
    // Keep the socket open, because a client that has hung up gets no asynchronous answer.
    socket.write(`GET ${path} HTTP/1.1\r\n${page}\r\nconnection: close\r\n\r\n`)
    return String(Buffer.concat(await socket.toArray()))
  }
  for (const path of ['/v1/namespaces/default/tasks', '/metrics', '/a/../metrics']) {
    assert.match(await askAs('evil.example', path), /^HTTP\/1.1 403[^]*admin\.names/, path)
    assert.match(await askAs('localhost', path), /^HTTP\/1.1 200/, path)
  }
  assert.match(await askAs('evil.example', '/'), /^HTTP\/1.1 200/, 'the page shows why')
}

function lookAtModes(directory: string): void {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
  const folder = files.find(({ name }) => name === 'node.json')?.parentPath ?? ''
  for (const name of ['.', 'wal', 'state', 'node.json', 'state/CURRENT']) {
    assert.equal(statSync(join(folder, name)).mode & 0o077, 0, name)
  }
}
