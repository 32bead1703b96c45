// Compares the first version that each setting states with the schema of the last release. A
// failure means that the manual omits a setting that keeps a node from starting after a rollback,
// or that a released setting is gone.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { allSettings } from '#engine/kernel/config-settings'
import { isOlder, version } from '#engine/kernel/version'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { lastRelease, unpackReleased } from './released-program.ts'

test(`the schema says which settings ${lastRelease.version} knows`, async (t) => {
  const folder = await orSkip(t, unpackReleased(lastRelease))
  if (folder === undefined) return
  const url = pathToFileURL(join(folder, 'engine/kernel/config-schema.ts')).href
  const { configSchema } = (await import(url)) as typeof import('#engine/kernel/config-schema')
  const known = new Set(allSettings(configSchema).map(({ path }) => path))
  const old = allSettings().filter(({ since }) => !since || !isOlder(lastRelease.version, since))
  const stated = new Set(old.map(({ path }) => path))
  const unmarked = [...stated].filter((path) => !known.has(path)).join(', ')
  assert.equal(unmarked, '', `${unmarked}: a new setting needs .meta({ since: '${version}' })`)
  const lost = [...known].filter((path) => !stated.has(path)).join(', ')
  assert.equal(lost, '', `${lost}: is gone, or states too late a version`)
})
