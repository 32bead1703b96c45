// A failure means that jobs wait for a deploy that never comes, or lose a field during a real one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findDeployTime, type Language, type SeenForm } from './seen-forms.ts'

test('JOB-4: a form from another language is a deploy only if it has changed', () => {
  const seen: SeenForm[] = [
    { form: 'a', language: 'go', firstMs: 1 },
    { form: 'b', language: 'python', firstMs: 2 },
    { form: 'c', language: 'python', firstMs: 3 },
    { form: 'd', language: '', firstMs: 4 },
  ]
  const findAll = (worker: Language): number[] =>
    ['a', 'b', 'c', 'd', 'e'].map((form) => findDeployTime(seen, form, worker))
  assert.deepEqual(findAll('node'), [0, 0, 3, 4, Infinity])
  assert.deepEqual(findAll('python'), [0, 2, 3, 4, Infinity])
  assert.deepEqual(findAll(''), [1, 2, 3, 4, Infinity])
})
