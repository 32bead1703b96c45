// Tests how `task create --file` counts rows after a lost answer. A failure means that a first run
// reports rows as old, so that its user creates them again.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()

test('a row counts as created if its task came into being during this run', async () => {
  const file = join(home, 'rows.csv')
  writeFileSync(file, 'id\nretried\nretried\nold\ndeleted\n')
  const found = (taskId: string) => ({ taskId, task: { taskId } })
  const missing = (taskId: string) => ({ taskId, error: { code: 5 } })
  const unread = { taskId: 'old', error: { code: 14 } }
  node.answers = {
    BatchGetTasks: [
      { results: [missing('retried'), unread, missing('deleted')] },
      { results: [found('old')] },
      { results: [found('retried'), missing('deleted')] },
    ],
    BatchCreateTasks: { results: Array.from({ length: 4 }, () => ({ existing: true })) },
  }
  const { stdout, stderr } = await run(['task', 'create', '--file', file, '--worker', 'a'])
  assert.equal(stdout, '1 created, 3 existed, 0 refused\n', stderr)
})
