// Tests the moment between a snapshot's arrival and its installation. A failure means that a busy
// node can crash when it receives a replica.

import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { group1, membership, until } from './testing/memory-ports.ts'
import { PacedTrio } from './testing/paced-trio.ts'
import { propose } from './testing/trio.ts'

for (const input of ['a tick', 'a refused connection']) {
  test(`${input} leaves a staged snapshot to the round that installs it`, async (t) => {
    const trio = new PacedTrio(1)
    t.after(() => trio.stop())
    const leader = await trio.tickUntilAsleep()
    await propose(leader, 'this wakes the followers')
    await trio.settle()
    const { id, core, handle, machine } = defined(trio.followers()[0], 'there is a follower')
    trio.network.cutOff.add(id)
    const handler = defined(trio.network.handlers.get(id), 'the follower listens')
    const before = handle.appliedMeta()
    const meta = { index: (core.lastIndex + 5) as never, term: core.term, membership }
    const chunks = Readable.from([Buffer.from('one')])
    const route = { group: group1, from: leader.id, to: id }
    await handler.onSnapshot(route, { meta, term: core.term, name: 'one', first: 0, chunks })
    if (input === 'a refused connection') handler.onUnreachable(leader.id, true)
    const ticking = trio.tick(input === 'a tick' ? 1 : 0)
    assert.deepEqual(handle.appliedMeta(), before)
    await ticking
    await until(() => handle.appliedMeta()?.index === meta.index)
    assert.deepEqual(machine.texts, ['one'])
  })
}
