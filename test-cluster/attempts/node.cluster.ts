// If this breaks, an attempt of a Node worker departs from docs/reference/attempts.md.
// Covers: sdk/worker engine/api/workers/ engine/machine/attempts

import { test } from 'node:test'
import { nodePath } from './library-path.ts'
import { runTable } from './table.ts'

test('the Node worker', (t) => runTable(t, [nodePath(t)]))
