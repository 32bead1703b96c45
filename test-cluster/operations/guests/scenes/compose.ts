// Loads the image into Debian's Docker, and runs the Compose file as containers.md says.

import assert from 'node:assert/strict'
import { version } from '#engine/kernel/version'
import * as pages from '../pages.ts'
import { Api } from '../rest.ts'
import { follow } from '../server.ts'
import type { Scene } from '../stage.ts'
import { createTasks, expectRanOnce, receiverProgram, recordFile, runNow } from '../tasks.ts'

/** The receiver is a container in the nodes' network, and borrows the Node of schedd's image. */
const startReceiver = `install -m 666 /dev/null ${recordFile}
  docker run --detach --name receiver --network schedd_default -v /media:/media:ro -v /srv:/srv \\
    schedd:${version} /usr/lib/schedd/node/bin/node ${receiverProgram} ${recordFile}`

export const compose: Scene = {
  name: 'compose',
  claim: 'Three containers form a cluster, deliver webhooks, and keep their tasks over a stop',
  needs: [],
  async play(stage) {
    const guest = await stage.bootGuest('one')
    const api = new Api(guest, { url: 'http://localhost:7402', options: '' })
    await guest.run(`install -D -t /usr/libexec/docker/cli-plugins /media/supplies/docker-compose
      systemctl start docker`)
    await follow(guest, pages.containers.loadImage)
    assert.match(await follow(guest, pages.containers.compose), /all 3 are up/)
    assert.match(await guest.run('curl -fsSL http://localhost:7402/'), /<title>.*schedd/)
    await guest.run(startReceiver)
    await expectRanOnce(api, await createTasks(api, 'first', '5s', 'receiver'))

    const waiting = await createTasks(api, 'waiting', '24h', 'receiver')
    const endings = await guest.run(`cd deploy/compose; docker compose stop 2> /dev/null
      docker inspect --format '{{.State.ExitCode}} {{.RestartCount}}' $(docker compose ps -aq)`)
    assert.deepEqual(endings.split('\n'), ['0 0', '0 0', '0 0'])
    await guest.run('cd deploy/compose; docker compose rm --force; docker compose up --wait')
    await runNow(api, waiting)
    await expectRanOnce(api, waiting)
  },
}
