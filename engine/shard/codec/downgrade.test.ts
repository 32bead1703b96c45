// If this breaks: during an upgrade, node by node, replicas of two builds make different things of
// one entry (TOPOLOGY-17).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import { type CommandFields, commandFromFields, commandToFields } from './command-codec.ts'
import { downgrade } from './downgrade.ts'

const older = (command: Command): Command => commandFromFields(downgrade(commandToFields(command)))

const named = { type: 'CreateTask', key: 'default/a' } as const
const create = { ...named, definition: anyDefinition, requestHash: 7 }
const reservation = { key: 'k', windowMs: 5, onConflict: 'DEBOUNCE' } as const

test('TOPOLOGY-17: what older nodes do not know is left out, and all else stays', () => {
  for (const maxWaitMs of [0, 60_000]) {
    const bounded = { ...reservation, maxWaitMs }
    assert.deepEqual(older({ ...create, reservation: bounded }), { ...create, reservation })
    const kept = { ...create, memoryMs: 9 }
    assert.deepEqual(older({ ...kept, reservation: bounded }), { ...kept, reservation })
  }
})

test('TOPOLOGY-17: what an older build says itself is the same, byte for byte', () => {
  const said: CommandFields[] = [
    commandToFields({ ...create, reservation }),
    commandToFields({ ...create, reservation, memoryMs: 9 }),
    commandToFields(create),
    commandToFields({ type: 'RenewSession', sessionId: 1 }),
  ]
  assert.deepEqual(said.map(downgrade), said)
})
