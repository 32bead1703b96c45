// Tests how job options are derived from the schema. A failure means that a new field of a task or
// a schedule does not become an option of jobs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { internalRoot, listJobOptions } from './index.ts'

test('a new field becomes an option without a row of its own', () => {
  const root = protobuf.Root.fromJSON(internalRoot().toJSON())
  const addField = (message: string): string[] => {
    root.lookupType(`sched.v1.${message}`).add(new protobuf.Field('novelty', 900, 'string'))
    return listJobOptions(root).flatMap(({ field, scope }) => (field === 'novelty' ? scope : []))
  }
  assert.deepEqual(addField('Task'), ['call'])
  assert.deepEqual(addField('TaskTemplate'), ['job'])
  assert.deepEqual(addField('ScheduleSpec'), ['job', 'schedule'])
})

test('no two options share a name', () => {
  for (const language of ['typescript', 'python', 'go'] as const) {
    const all = listJobOptions(internalRoot()).map(({ names }) => names[language])
    assert.deepEqual(all, [...new Set(all)])
  }
})
