// Tests what a shard records when its feature level rises. A failure means that a task changes its
// deduplication id between two attempts, so that a broker takes its message twice.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import type { Command } from './command.ts'
import { createMachine } from './create-machine.ts'
import { MemoryRecords } from './testing/memory-records.ts'
import { randomDefinition } from './testing/random-definition.ts'

test('only tasks created from level 12 on are stamped, also after a restart', () => {
  const records = new MemoryRecords()
  const definition = { ...randomDefinition(createPrng(1), 1_000), extra: undefined }
  const stampedFrom = [11, 12, 12].map((level, at) => {
    const machine = createMachine({ records, meta: records.meta })
    const commands: Command[] = [
      { type: 'RaiseLevel', level },
      { type: 'CreateTask', key: `n/${at}`, definition, requestHash: 0 },
    ]
    machine.apply({ index: at + 1, term: 1 }, { atMs: 0, commands })
    records.write(machine.takeChanges())
    return machine.stampedFrom
  })
  const second = records.readTask('n/1')?.number ?? assert.fail('the task was not created')
  assert.deepEqual(stampedFrom, [undefined, second, second])
})
