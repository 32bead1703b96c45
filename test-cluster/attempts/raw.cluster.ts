// Checks that the attempts of workers without a client library end as docs/reference/attempts.md
// specifies.

import { test } from 'node:test'
import { rawPaths } from './raw-paths.ts'
import { runTable } from './table.ts'

test('workers without a library', (t) => runTable(t, rawPaths))
