// Tests hand-written REST requests. A failure means that they are misread, or rejected without an
// explanation.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startRestFixture } from '../rig/rest-fixture.ts'

test('JSON as people write it', async (t) => {
  const { ask, target } = await startRestFixture(t)
  const tasks = 'namespaces/default/tasks'

  await t.test('every wrong field is in the details of the error', async () => {
    const task = { taskId: 'w', attemptTimeout: 5_000, priority: 'high', target }
    const { status, json: told } = await ask('POST', tasks, { task })
    assert.equal(status, 400)
    const { details } = told['error'] as { details: Record<string, unknown>[] }
    const { fieldViolations } = details.find((one) => 'fieldViolations' in one) as {
      fieldViolations: { field: string }[]
    }
    const fields = fieldViolations.map(({ field }) => field)
    assert.deepEqual(fields, ['task.attemptTimeout', 'task.priority'])
  })

  await t.test('path and body name the same task, or it is refused', async () => {
    const body = { task: { namespace: 'other', taskId: 'p', target } }
    const { status, json: told } = await ask('POST', tasks, body)
    assert.equal(status, 400)
    // A GET response can be sent back unchanged, although its node id is a JSON number.
    const { node } = (await ask('GET', 'cluster/nodes/1')).json
    const same = await ask('PATCH', 'cluster/nodes/1', { node, updateMask: 'labels' })
    assert.equal(same.status, 200, JSON.stringify(same.json))
    assert.match(JSON.stringify(told), /"other\\" in the body and \\"default\\" in the path/)
  })

  await t.test('an id with a colon is found; a misspelt namespace is not empty', async () => {
    const task = { taskId: 'order:17', delay: '1h', target }
    assert.equal((await ask('POST', tasks, { task })).status, 200)
    assert.equal((await ask('GET', `${tasks}/order:17`)).status, 200)
    assert.equal((await ask('POST', `${tasks}/order:17:cancel`, {})).status, 200)
    assert.equal((await ask('GET', 'namespaces/defautl/tasks')).status, 404)
    const { json: none } = await ask('GET', `${tasks}?filter.states=expired`)
    assert.deepEqual(none['tasks'], [])
  })

  await t.test('one label changes, in its own spelling', async () => {
    const labels = { myTeam: 'a', my_team: 'b' }
    await ask('POST', tasks, { task: { taskId: 'mask', delay: '1h', labels, target } })
    const changes = { task: { labels: { myTeam: 'c' } }, updateMask: 'labels.myTeam' }
    const { status, json: told } = await ask('PATCH', `${tasks}/mask`, changes)
    assert.equal(status, 200, JSON.stringify(told))
    assert.deepEqual((told['task'] as { labels: object }).labels, { myTeam: 'c', my_team: 'b' })
  })
})
