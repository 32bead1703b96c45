// Tests the encoding of commands. A failure means that a log entry changes its meaning after a
// restart, or that a node applies a command that it does not understand.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Packr } from 'msgpackr'
import * as fc from '#fast-check'
import type { Command } from '#machine'
import { command, definition } from '../testing/random-records.ts'
import { natural } from '../testing/random-values.ts'
import {
  type CommandFields,
  commandFromFields,
  commandToFields,
  countCreations,
  decodeBatch,
  encodeBatch,
} from './command-codec.ts'
import { definition as layout, firstRetryPolicy } from './definition-codec.ts'

const packr = new Packr({ useRecords: false, mapsAsObjects: false })

test('a batch is read as it was written', async () => {
  await fc.assert(
    fc.property(natural, fc.array(command, { maxLength: 6 }), (atMs, commands) => {
      const payload = encodeBatch(atMs, commands.map(commandToFields))
      assert.deepEqual(decodeBatch(payload), { atMs, commands })
    }),
    { numRuns: 500 },
  )
})

test('commands on their way to the leader are the commands of the entry', async () => {
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 6 }), (commands) => {
      const sent = packr.unpack(packr.pack(commands.map(commandToFields))) as CommandFields[]
      assert.deepEqual(sent.map(commandFromFields), commands)
      assert.deepEqual(decodeBatch(encodeBatch(1, sent)).commands, commands)
    }),
  )
})

test('PEAK-4: the members of groups count as creations', async () => {
  await fc.assert(
    fc.property(fc.array(command), (commands) => {
      const created = commands.flatMap((one): readonly unknown[] => {
        if (one.type === 'CreateGroup' || one.type === 'AddChildren') return one.children
        return one.type === 'CreateTask' ? [one] : []
      })
      assert.equal(countCreations(commands.map(commandToFields)), created.length)
    }),
  )
})

test('fields that a newer build added at the end are ignored', async () => {
  await fc.assert(
    fc.property(command, fc.array(fc.oneof(natural, fc.string())), (drawn, more) => {
      const whole = [...commandToFields(drawn)]
      // A field that was added in a later version is stored as the placeholder 0 when it is absent.
      const least: Partial<Record<Command['type'], number>> = {
        CreateTask: 10,
        CancelTask: 8,
        GrantLeases: 7,
        UpdateTask: 6,
        RetryTask: 9,
        RunTask: 6,
        DeleteTask: 8,
        RemoveSchedule: 9,
        DefineSchedule: 18,
      }
      // In these fields 0 is a real value, so the placeholder is null.
      if (drawn.type === 'AdvanceClock') while (whole.length < 5) whole.push(null)
      if (drawn.type === 'DefineSchedule') while (whole.length < 16) whole.push(null)
      if (drawn.type === 'ExpireTasks') while (whole.length < 3) whole.push(null)
      if (drawn.type === 'EndWaits') while (whole.length < 4) whole.push(null)
      if (drawn.type === 'TriggerSchedule') while (whole.length < 10) whole.push(null)
      const length = least[drawn.type] ?? whole.length
      while (whole.length < length) whole.push(0)
      const fields = [...whole, ...more] as unknown as CommandFields
      assert.deepEqual(decodeBatch(encodeBatch(1, [fields])).commands, [drawn])
    }),
    { numRuns: 1_000 },
  )
})

test('an entry without content is an empty batch', () => {
  assert.deepEqual(decodeBatch(new Uint8Array(0)), { atMs: 0, commands: [] })
})

test('what a newer build wrote is refused by name, never guessed', () => {
  const unknown = encodeBatch(1, [[99, 'x']])
  assert.throws(() => decodeBatch(unknown), /command code 99.*newer schedd; upgrade this node/)
  assert.throws(() => decodeBatch(packr.pack([4, 1, []])), /format 4, this build reads up to 3/)
})

test('a definition is read as it was written; the first retry policy is one byte for ever', async () => {
  await fc.assert(
    fc.property(definition, (drawn) => {
      const fields = packr.unpack(packr.pack(layout.encode(drawn))) as never
      assert.deepEqual(layout.decode(fields), drawn)
    }),
  )
  const equal = { ...firstRetryPolicy }
  const drawn = (await fc.sample(definition, { numRuns: 1, seed: 1 }))[0]
  assert.ok(drawn !== undefined)
  assert.equal(layout.encode({ ...drawn, retry: equal })[3], 0)
  for (const name of Object.keys(equal) as (keyof typeof equal)[]) {
    const other = { ...equal, [name]: Number(equal[name]) + 1 }
    const fields = layout.encode({ ...drawn, retry: other })
    assert.deepEqual(layout.decode(fields).retry, other, `${name} is not dropped`)
  }
})
