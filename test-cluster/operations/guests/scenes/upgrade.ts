// Sets a server up with the last release, and follows upgrade.md through an upgrade, a rollback and
// a second upgrade that is finalized.

import assert from 'node:assert/strict'
import { latestLevel } from '#base/feature-levels'
import { version } from '#engine/kernel/version'
import * as pages from '../pages.ts'
import { Api } from '../rest.ts'
import { bootServer, expectArchiveToGrow, expectNoRestarts, follow } from '../server.ts'
import type { Scene } from '../stage.ts'
import { releasedVersion } from '../supplies.ts'
import { createTasks, expectRanOnce, expectState, installReceiver, runNow } from '../tasks.ts'

export const lastReleaseServer: Scene = {
  name: 'last-release',
  claim: `A server is set up with ${releasedVersion}`,
  needs: [],
  async play(stage) {
    const guest = await stage.bootGuest('one')
    await guest.run(pages.oneServer.install.replace(version, releasedVersion))
    await installReceiver(guest)
    await follow(guest, pages.oneServer.setUp)
    await expectArchiveToGrow(guest, 60)
    await stage.leaveSnapshot(guest)
  },
}

export const upgrade: Scene = {
  name: 'upgrade',
  claim: 'An upgrade, a rollback and a finalized upgrade restart the node, and keep every task',
  needs: [lastReleaseServer],
  async play(stage) {
    const api = await bootServer(stage, lastReleaseServer)
    const { guest } = api
    await follow(guest, pages.upgrade.prepare)
    const waiting = [
      ...(await changeVersion(api, 'upgrade', pages.upgrade.upgrade, version)),
      ...(await changeVersion(api, 'rollback', pages.upgrade.rollBack, releasedVersion)),
      ...(await changeVersion(api, 'again', pages.upgrade.upgrade, version)),
    ]
    assert.ok((await readFeatureLevel(api)) < latestLevel)
    await follow(guest, pages.upgrade.finalize)
    await guest.eventually(20, async () => assert.equal(await readFeatureLevel(api), latestLevel))
    await expectState(api, waiting, 'PENDING')
    await runNow(api, waiting)
    await expectRanOnce(api, waiting)
    await api.expectNoProblems(90)
    await stage.leaveSnapshot(guest)
  },
}

async function readFeatureLevel(api: Api): Promise<number> {
  return (await api.get<{ featureLevel: number }>('/v1/cluster/shardMap')).featureLevel
}

/** Returns tasks that were created before the change, and still wait. */
async function changeVersion(
  api: Api,
  label: string,
  commands: readonly string[],
  expected: string,
): Promise<string[]> {
  const { guest } = api
  const waiting = await createTasks(api, `waiting-${label}`, '24h')
  const dueMeanwhile = await createTasks(api, `due-${label}`, '25s')
  await follow(guest, commands)
  const { nodes } = await api.get<{ nodes: { version: string }[] }>('/v1/cluster/nodes')
  assert.deepEqual(
    nodes.map((node) => node.version),
    [expected],
  )
  await expectRanOnce(api, dueMeanwhile)
  await expectArchiveToGrow(guest, 30)
  await expectNoRestarts(guest)
  return waiting
}
