// Tests the reference page of settings. A failure means that an operator cannot look a setting up,
// or reads a default that is not in force.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { z } from 'zod'
import { environmentSettings } from '#engine/kernel/config'
import { allSettings } from '#engine/kernel/config-settings'
import {
  formatNewSettings,
  page,
  renderUpgradePage,
  settingsPage,
  upgradePage,
} from './list-settings.ts'

test('the page is what the schema says', () => {
  assert.equal(
    readFileSync(page, 'utf8'),
    settingsPage(),
    'run: node scripts/pages/list-settings.ts',
  )
  assert.match(settingsPage(), /`timing.tickMs` \| 10 to 1000 \| `50` \|/)
  assert.match(settingsPage(), /`cluster.nodes\[\].peer` \| text \| required \|/)
})

test('the upgrade page lists what each older version refuses', () => {
  const text = renderUpgradePage()
  assert.equal(readFileSync(upgradePage, 'utf8'), text, 'run: node scripts/pages/list-settings.ts')
})

test('a new setting is listed for the version before it, and a new section without its settings', () => {
  const since = '0.13.0'
  const schema = z.object({
    node: z.object({ id: z.number(), color: z.string().meta({ since }) }),
    cache: z.object({ bytes: z.number() }).meta({ since }),
  })
  assert.deepEqual(formatNewSettings(allSettings(schema)).split('\n').slice(2), [
    '| 0.12.0 | `node.color`, `cache` |',
  ])
})

test('every setting and variable is described', () => {
  const bare = allSettings().filter(({ schema }) => !schema.description)
  assert.deepEqual(
    bare.map(({ path }) => path),
    [],
  )
  for (const [variable, path] of Object.entries(environmentSettings)) {
    assert.ok(settingsPage().includes(`| \`${variable}\` | Overrides \`${path.join('.')}\`.`))
  }
})
