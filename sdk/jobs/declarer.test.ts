// Tests revisions. A failure means that instances of the same code wait for each other, so that no
// deploy takes effect, or that a change of the code goes unnoticed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { z } from 'zod'
import { Declarer } from './declarer.ts'
import { job } from './job.ts'

async function computeRevision(input: z.ZodType): Promise<string> {
  const jobs = [job('mail', { input })]
  return (await Declarer.of({ name: 'shop', jobs, queues: {} })).revision
}

test('a computed default does not change the revision', async () => {
  let count = 0
  const reference = () => z.int().default(() => (count += 1))
  const build = () => z.object({ a: reference(), all: z.array(z.object({ b: reference() })) })
  assert.equal(await computeRevision(build()), await computeRevision(build()))
})

test('a field that is called default does change it', async () => {
  const build = (type: z.ZodType) => z.object({ default: type })
  assert.notEqual(await computeRevision(build(z.int())), await computeRevision(build(z.string())))
})
