// Checks that a Node worker's attempts end as docs/reference/attempts.md specifies.

import { test } from 'node:test'
import { nodePath } from './library-path.ts'
import { runTable } from './table.ts'

test('the Node worker', (t) => runTable(t, [nodePath(t)]))
