// If this breaks, an attempt on the workers' API departs from docs/reference/attempts.md.
// Covers: engine/api/workers/ engine/scheduler/worker- engine/machine/attempts

import { test } from 'node:test'
import { rawPaths } from './raw-paths.ts'
import { runTable } from './table.ts'

test('workers without a library', (t) => runTable(t, rawPaths))
