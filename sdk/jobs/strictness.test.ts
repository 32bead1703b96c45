// Tests CLIENT-26. A failure means that a doubtful but valid call throws, that it changes a value
// without a warning, or that the option `strict` lets it pass.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { z } from 'zod'
import { application, job, unchecked } from '../index.ts'

function recordWarnings(t: TestContext): unknown[] {
  const messages: unknown[] = []
  t.mock.method(process, 'emitWarning', (message: unknown) => messages.push(message))
  return messages
}

const run = (_input: unknown): void => {}
const at = new Date('2030-05-01')

test('an input that JSON changes is sent with one warning, unless the job is strict', async (t) => {
  const warnings = recordWarnings(t)
  const cases = [
    [job('a', { run }), at],
    [job('a', { input: unchecked<unknown>() }), at],
    [job('a', { run }), [undefined]],
    [job('a', { input: z.unknown() }), Buffer.from('x')],
    [job('a', { input: z.unknown() }), new URL('https://example.com')],
  ] as const
  for (const [one, field] of cases) {
    await one.toTask({ field })
    assert.equal((await one.toTask({ field })).payload, JSON.stringify({ field }))
    assert.match(warnings.splice(0).join('\n'), /^the job a: input\.field\S* would change.*$/)
    application({ name: 'shop', jobs: [one], defaults: { strict: true } })
    await assert.rejects(one.toTask({ field }), { code: 'INVALID_ARGUMENT' })
  }
})

test('without a schema, the function for a key gets the value itself', async (t) => {
  recordWarnings(t)
  const concurrencyKey = (input: unknown): string => String((input as Date).getUTCFullYear())
  assert.equal((await job('a', { run, concurrencyKey }).toTask(at)).concurrencyKey, '2030')
})

test('a schema for the JSON form may throw on the original value', async () => {
  const input = z.preprocess((text) => (text as string).trim(), z.string())
  const task = await job('a', { input }).toTask(new URL('https://example.com'))
  assert.equal(task.payload, '"https://example.com/"')
})
