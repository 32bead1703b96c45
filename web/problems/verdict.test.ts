// Tests the overview's headline. A failure means that the overview says that all is well while some
// namespace has a problem.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ProblemSummary, computeVerdict } from './verdict.ts'

function said(...summaries: ProblemSummary[]): string {
  const { tone, count, headline } = computeVerdict({ summaries }, 'default')
  return `${tone} ${count}: ${headline}`
}

const shop = { namespace: 'shop', problemCount: 11, severity: 'ALERT_SEVERITY_ERROR' } as const
const ofCluster = { problemCount: 1, severity: 'ALERT_SEVERITY_WARNING' } as const

test('only no problem in any namespace is fine', () => {
  assert.equal(said(), 'good 0: Everything is fine.')
  assert.equal(said(ofCluster), 'warn 1: 1 problem needs attention.')
  assert.equal(said(shop), 'bad 11: 11 problems in shop, none in default.')
  assert.equal(
    said(shop, { ...shop, namespace: 'crm' }, { ...shop, namespace: 'default' }, ofCluster),
    'bad 34: 12 problems here, and 22 in 2 other namespaces.',
  )
})

test('an acknowledged problem is neither counted nor called fine', () => {
  assert.equal(said({ namespace: 'shop', acknowledgedCount: 2 }), ' 0: No new problems.')
})
