// Tests the callbacks that report a task's end. A failure means that the payload grows along a
// chain of callbacks until it no longer fits in a log entry (CALLBACK-1).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import type { Command } from '../command.ts'
import { createMachine } from '../create-machine.ts'
import type { Callback, TaskDefinition } from '../records/records.ts'
import { MemoryRecords } from '../testing/memory-records.ts'
import { randomDefinition } from '../testing/random-definition.ts'

const plain = { ...randomDefinition(createPrng(1), 1_000), retentionMs: 60_000 }
const asked = { expectedVersion: 0, requestHash: 0 }

/**
 * Builds a task with a callback on cancellation, which has its own callback, and so on for `depth`
 * levels.
 */
function tellingDefinition(depth: number): TaskDefinition {
  const callback: Callback | undefined =
    depth === 0
      ? undefined
      : { events: ['CANCELLED'], includesPayload: false, definition: tellingDefinition(depth - 1) }
  const callbacks = callback === undefined ? [] : [callback]
  const extra = { jitterMs: 0, callbacks, basicSpec: new Uint8Array(0) }
  return { ...plain, fireAtMs: 9_000, startDeadlineMs: 0, extra }
}

test('a callback tells of one task, not of what that one told', () => {
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: records.meta })
  machine.beginLoad(100_000)
  machine.endLoad()
  let index = 0
  const apply = (command: Command): void => {
    index += 1
    const [outcome] = machine.apply({ index, term: 1 }, { atMs: 1_000, commands: [command] })
    assert.ok(outcome?.ok)
  }
  const definition = tellingDefinition(3)
  apply({ type: 'CreateTask', key: 'n/a', definition, requestHash: 0 })
  let key = 'n/a'
  for (const after of ['n/a@callback-2', 'n/a@callback-2~callback-3']) {
    apply({ type: 'CancelTask', key, ...asked })
    const told = defined(machine.readTask(after), after)
    const { cause } = defined(told.extra, 'it tells of something')
    assert.equal(cause?.task.key, key)
    assert.equal(cause.task.extra?.cause, undefined)
    key = after
  }
})

test('the ids of callbacks do not depend on what else happened (CALLBACK-2)', () => {
  const idsAfter = (otherCount: number): string[] => {
    const records = new MemoryRecords()
    const machine = createMachine({ records, meta: { ...records.meta, level: 10 } })
    const { extra, ...rest } = tellingDefinition(1)
    const callbacks = [...(extra?.callbacks ?? []), ...(extra?.callbacks ?? [])]
    const definition = { ...rest, extra: { ...defined(extra, 'it has callbacks'), callbacks } }
    const others = Array.from({ length: otherCount }, (_, at) => `n/other-${at}`)
    const commands: Command[] = ['n/a', ...others].map((key) => {
      return { type: 'CreateTask', key, definition, requestHash: 0 }
    })
    commands.push({ type: 'CancelTask', key: 'n/a', ...asked })
    machine.apply({ index: 1, term: 1 }, { atMs: 1_000, commands })
    return [...machine.dirtyTasks().keys()].filter((key) => key.includes('@callback-'))
  }
  assert.equal(idsAfter(0).length, 2)
  assert.deepEqual(idsAfter(3), idsAfter(0))
})
