// `npm run find-bugs -- emulated-servers` is run by hand, and takes long. These tests notice
// without a guest if a page has lost a command that its scenes need, or if a scene would start
// without its snapshots.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { version } from '#engine/kernel/version'
import { lastRelease } from '#test-cluster/released/released-program'
import * as pages from './pages.ts'
import { playInOrder, withPrerequisites } from './running-order.ts'
import { scenes } from './scenes/index.ts'
import type { Scene } from './stage.ts'

const namesOf = (some: Iterable<Scene>): string[] => [...some].map(({ name }) => name)

test("the pages name only the files of schedd that are on the guests' disk", () => {
  const commands = Object.values(pages).flatMap((page) => Object.values(page).flat())
  const named = commands.join('\n').match(/schedd[-_]\d[\w.-]+/g)
  assert.deepEqual(
    new Set(named),
    new Set([
      `schedd_${version}_amd64.deb`,
      `schedd_${lastRelease.version}_amd64.deb`,
      `schedd-${version}-linux-x64.tar.gz`,
      `schedd-${version}-linux-x64.oci.tar`,
    ]),
  )
})

test('a chosen scene brings in only those whose snapshots are missing', () => {
  const chosen = scenes.filter(({ name }) => name === 'reboot')
  const plan = (kept: readonly string[]): string[] =>
    namesOf(withPrerequisites(chosen, ({ name }) => kept.includes(name)))
  assert.deepEqual(plan([]), ['package', 'init', 'reboot'])
  assert.deepEqual(plan(['package']), ['init', 'reboot'])
  assert.deepEqual(plan(['init']), ['reboot'])
})

test('a scene waits for those that it needs, and is skipped if one fails', async () => {
  const ended = new Set<Scene>()
  const verdicts = await playInOrder(scenes, 3, async (scene) => {
    assert.ok(
      scene.needs.every((need) => ended.has(need)),
      `${scene.name} started too soon`,
    )
    await new Promise(setImmediate)
    ended.add(scene)
    return scene.name !== 'last-release'
  })
  assert.deepEqual(
    [...verdicts]
      .filter(([, verdict]) => verdict !== 'passed')
      .map(([{ name }, verdict]) => `${name} ${verdict}`),
    ['last-release failed', 'upgrade skipped', 'upgraded-disk skipped'],
  )
})
