// Checks that the attempts of `schedctl worker exec` end as docs/reference/attempts.md specifies.

import { test } from 'node:test'
import { execPath } from './exec-path.ts'
import { runTable } from './table.ts'

test('schedctl worker exec', (t) => runTable(t, [execPath(t)]))
