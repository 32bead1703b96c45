// Grows a server to three machines as one-server.md says, and cuts the power of one of them. The
// first machine shares its backup disk with the others over NFS.

import assert from 'node:assert/strict'
import type { Guest } from '../guest.ts'
import * as pages from '../pages.ts'
import { Api } from '../rest.ts'
import { bootServer, expectBackupOnDisk, expectNoRestarts } from '../server.ts'
import type { Scene } from '../stage.ts'
import { createTasks, expectNoArrival, expectRanOnce } from '../tasks.ts'
import { init, installPackage } from './installation.ts'

export const threeMachines: Scene = {
  name: 'three-machines',
  claim: 'Two machines join, and the cluster serves through the power cut of one',
  needs: [installPackage, init],
  async play(stage) {
    const api = await bootServer(stage, init)
    const one = api.guest
    await one.writeFile('/etc/exports', '/mnt/backups 10.0.0.0/16(rw,no_root_squash)')
    await one.run('systemctl start nfs-server')
    const two = await stage.createGuest('two', installPackage)
    const three = await stage.createGuest('three', installPackage)
    await join(two, 'b', one)
    await join(three, 'c', one)
    await expectFaultTolerance(one)

    await one.eventually(120, () => expectToLeadShards(api, 3))
    const before = await createTasks(api, 'before-cut', '5s')
    await three.cutPower()
    await expectRanOnce(api, before, [one, two])
    const during = await createTasks(new Api(two), 'during-cut', '1s')
    await expectRanOnce(api, during, [one, two])

    await three.boot()
    await new Api(three).waitUntilServing()
    await expectFaultTolerance(three)
    const after = await createTasks(new Api(three), 'after-cut', '1s')
    await expectRanOnce(api, after, [one, two, three])
    await expectNoArrival(three, [...before, ...during])
    await expectBackupOnDisk(one)
    for (const guest of [one, two, three]) await expectNoRestarts(guest)
    stage.remarks.push(
      `The guests' clocks were at most ${Math.round(stage.clock.skewMsMax)} ms apart.`,
    )
  },
}

async function join(guest: Guest, zone: string, first: Guest): Promise<void> {
  guest.backupDisk = undefined
  await guest.boot()
  const share = `${first.address}:/mnt/backups /mnt/backups nfs4 nofail 0 0`
  await guest.run(`sed -i 's|^LABEL=backups.*|${share}|' /etc/fstab
    systemctl daemon-reload; mount /mnt/backups; sync`)
  const [token = ''] = /schedd-join-\S+/.exec(await first.run(pages.oneServer.joinToken)) ?? []
  await guest.run(
    pages.oneServer.join.replace('TOKEN', token).replace('--zone b', `--zone ${zone}`),
  )
}

async function expectFaultTolerance(guest: Guest): Promise<void> {
  await guest.eventually(300, async () => {
    assert.match(
      await guest.run(pages.oneServer.healthAfterJoin),
      /any 1 machine or 1 zone may fail/,
    )
  })
}

/** Without this, the power cut would need no election. */
async function expectToLeadShards(api: Api, nodeId: number): Promise<void> {
  const { shards } = await api.get<{ shards: { leaderNodeId?: number }[] }>('/v1/cluster/shards')
  assert.ok(
    shards.some(({ leaderNodeId }) => leaderNodeId === nodeId),
    `node ${nodeId} leads none`,
  )
}
