// Tests the selection of modules for a package. A failure means that a needed module is missing, or
// that test tools are shipped.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { unreachedModules } from './reachable.ts'

test('a module stays if code or types of a root lead to it, by whichever way', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-reachable-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const files = {
    'cli/main.js': "import { a } from './a.js'\nawait import('#base/clock')\n",
    'cli/a.js': "export * from '../sdk/index.js'\n",
    'sdk/index.js': '',
    'sdk/index.d.ts': "export type { B } from './types.ts'\n",
    'sdk/types.js': '',
    'base/clock.js': "import { x } from 'commander'\n",
    'base/random-clock.js': "import './clock.js'\n",
    'cli/fake.js': "import './main.js'\n",
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  const left = unreachedModules(folder, ['cli/main.js'], { '#base/*': './base/*.ts' })
  assert.deepEqual(left, ['base/random-clock', 'cli/fake'])
})
