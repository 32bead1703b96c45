// Tests how schedctl prints the audit log. A failure means that a dry run reads like a change.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CellFormatter } from '../output/output.ts'
import { auditKind } from './resource-kinds.ts'

const show = new Proxy({}, { get: () => () => '' }) as CellFormatter

test('an audited dry run is marked as one', () => {
  const column = auditKind.columns.find(({ header }) => header === 'OPERATION')
  const cells = [false, true].map((dryRun) => {
    const operation = { state: 'OPERATION_STATE_SUCCEEDED', dryRun }
    return column?.cell({ operationId: 'op-1', operation }, show)
  })
  assert.deepEqual(cells, ['op-1 SUCCEEDED', 'op-1 SUCCEEDED (dry run)'])
})
