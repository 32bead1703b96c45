// Tests the options that are derived from proto/fields.ts. A failure means that a field has no
// working option, or that a retry rule is misread.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fieldAt, type OfferedField, offeredFields, rootMessages } from '#proto/fields'
import { parseFieldOptions } from './field-options.ts'
import { tableOptions } from './table-options.ts'

test('no two fields of a resource share an option', () => {
  for (const message of rootMessages) {
    // The kinds of a channel or a credential exclude each other, and all take --secret-file.
    const fields = offeredFields(message).filter(({ syntax }) => syntax !== 'secret')
    const names = fields.flatMap(({ option, helpOfNo }) =>
      helpOfNo ? [option, `no-${option}`] : option,
    )
    assert.deepEqual(names, [...new Set(names)], message)
    assert.equal(Object.keys(tableOptions(fields)).length, names.length)
  }
})

test('a list of durations is written with commas, or by repeating its option', () => {
  const row = { flag: '--waits <durations>', help: '', option: 'waits', isList: true } as const
  const field: OfferedField = { ...fieldAt('Queue', 'retryPolicy.maxAge'), ...row }
  const seconds = [1, 90, 3_600].map((count) => ({ seconds: count, nanos: 0 }))
  assert.deepEqual(parseFieldOptions(tableOptions([field]), { waits: ['1s, 1m30s', '1h'] }), {
    message: { retryPolicy: { maxAge: seconds } },
    paths: ['retry_policy.max_age'],
  })
})

test('a retry rule names statuses, kinds and types, an action and a wait', () => {
  const read = (...retryRule: string[]) =>
    parseFieldOptions(tableOptions(offeredFields('Queue')), { retryRule }).message
  const failing = {
    httpStatuses: [
      { first: 404, last: 404 },
      { first: 500, last: 599 },
    ],
    kinds: ['FAILURE_KIND_LEASE_LOST'],
    errorTypes: ['net::Closed'],
    action: 'RETRY_ACTION_DISABLE_TARGET',
    backoff: null,
  }
  const waiting = { action: 'RETRY_ACTION_RETRY', backoff: { seconds: 30, nanos: 0 } }
  assert.partialDeepStrictEqual(
    read('404,5xx,lease-lost,type:net::Closed=disable-target', 'dns=retry:30s'),
    { retryPolicy: { rules: [failing, waiting] } },
  )
  assert.throws(() => read('404'), /--retry-rule: "404" is not <when>=<action>/)
  assert.throws(() => read('40=fail'), /--retry-rule: "40" is not an HTTP status/)
  assert.throws(() => read('404=stop'), /--retry-rule: "stop" is not a valid value/)
})
