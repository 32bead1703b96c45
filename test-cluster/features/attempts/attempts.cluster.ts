// Checks that attempts on every kind of target end as docs/reference/attempts.md specifies.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { startRedis } from '#test-cluster/rig/servers/redis'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { execPath } from './exec-path.ts'
import { goPath, nodePath, pythonPaths } from './library-path.ts'
import { rawPaths } from './raw-paths.ts'
import { redisPath } from './redis-path.ts'
import { rows, runTable } from './table.ts'
import { webhookPath } from './webhook-path.ts'

test('the manual has the rows of the table, and no others', () => {
  const page = readFileSync(new URL('../../../docs/reference/attempts.md', import.meta.url), 'utf8')
  const tables = page.split('\n\n').filter((block) => block.startsWith('| the attempt |'))
  const documented = tables.flatMap((table) => table.split('\n').slice(2))
  assert.deepEqual(
    documented.map((line) => line.split('|')[1]?.trim()),
    rows.map(({ name }) => name),
  )
})

test('attempts end alike on every path', async (t) => {
  const [python, go] = [await pythonPaths(t), await goPath(t)]
  const redis = await serverFor(t, startRedis)
  if (python === undefined || go === undefined || redis === undefined) return
  // The rows of `schedctl worker exec` wait longest, so they start first.
  const workers = [execPath(t), ...rawPaths, nodePath(t), ...python, go]
  const paths = [...workers, webhookPath, redisPath(redis.port)]
  await runTable(t, paths, rows)
})
