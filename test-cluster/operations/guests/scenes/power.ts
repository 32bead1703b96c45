// Reboots a server, and cuts its power. It must come back by itself, and run every task that it had
// acknowledged exactly once.

import assert from 'node:assert/strict'
import type { Guest } from '../guest.ts'
import type { Api } from '../rest.ts'
import { bootServer, expectArchiveToGrow, expectNoRestarts, readUnit } from '../server.ts'
import type { Scene } from '../stage.ts'
import { createTasks, expectRanOnce, expectState, runNow } from '../tasks.ts'
import { init } from './installation.ts'

export const reboot: Scene = {
  name: 'reboot',
  claim: 'After a reboot, the node and its backups continue',
  needs: [init],
  async play(stage) {
    const api = await bootServer(stage, init)
    const { guest } = api
    const waiting = await createTasks(api, 'waiting', '24h')
    const dueMeanwhile = await createTasks(api, 'due', '10s')
    await guest.shutDown()
    await guest.boot()
    await expectRanOnce(api, dueMeanwhile)
    const earlierBoot = await guest.run('journalctl -b -1 -n 5 -u schedd')
    assert.match(earlierBoot, /schedd\.service: Deactivated successfully/)
    await expectState(api, waiting, 'PENDING')
    await runNow(api, waiting)
    await expectRanOnce(api, waiting)
    await expectArchiveToGrow(guest, 30)
    await api.expectNoProblems(90)
    await expectNoRestarts(guest)
  },
}

export const powerCuts: Scene = {
  name: 'power-cuts',
  claim: "Power cuts lose no task, even if another user's process then has the node's old pid",
  needs: [init],
  async play(stage) {
    const api = await bootServer(stage, init)
    const { guest } = api
    // The node gets a high pid, which nothing else will take early in the boot after that.
    await runBeforeNode(guest, 'echo 20000 > /proc/sys/kernel/ns_last_pid')
    const first = await cutPowerAfterWrites(api, 'first-cut')

    const pid = Number(await readUnit(guest, 'MainPID'))
    const takePid = `echo ${pid - 1} > /proc/sys/kernel/ns_last_pid; sleep infinity &`
    await runBeforeNode(
      guest,
      `cp /var/lib/schedd/schedd.pid /run/stale.pid
      until [ "$!" = ${pid} ]; do ${takePid} done`,
    )
    const second = await cutPowerAfterWrites(api, 'second-cut')
    assert.match(await guest.run('cat /run/stale.pid'), new RegExp(`^${pid}\\b`))
    assert.match(await guest.run(`ps -o user=,comm= -p ${pid}`), /^root +sleep$/)

    await expectRanOnce(api, [...first, ...second])
    await expectArchiveToGrow(guest, 30)
    await api.expectNoProblems(90)
  },
}

/** The cut follows the acknowledgement at once, so only what the node has flushed survives. */
async function cutPowerAfterWrites(api: Api, label: string): Promise<string[]> {
  const ids = await createTasks(api, label, '5s')
  await api.guest.cutPower()
  await api.guest.boot()
  await expectRanOnce(api, ids)
  await expectNoRestarts(api.guest)
  return ids
}

/** Makes the next boot run a script as root, just before it starts the node. */
async function runBeforeNode(guest: Guest, script: string): Promise<void> {
  const unit = `[Unit]
Before=schedd.service
After=network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/bash -e /root/before-node.sh
[Install]
WantedBy=multi-user.target`
  await guest.writeFile('/root/before-node.sh', script)
  await guest.writeFile('/etc/systemd/system/before-node.service', unit)
  await guest.run('systemctl enable --no-reload before-node; sync')
}
