// If this breaks, an attempt of `worker exec` departs from docs/reference/attempts.md.
// Covers: cli/exec/ sdk/worker engine/machine/attempts

import { test } from 'node:test'
import { execPath } from './exec-path.ts'
import { runTable } from './table.ts'

test('schedctl worker exec', (t) => runTable(t, [execPath(t)]))
