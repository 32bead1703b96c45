// Tests, in virtual time, the retries after a stale connection (REUSE-5). A failure means that a
// receiver's short crash costs a webhook a long wait, or that attempts are not counted.

import assert from 'node:assert/strict'
import test from 'node:test'
import { staleConnectionType } from '#engine/delivery/failures'
import { toDuration } from '#engine/kernel/wire-time'
import { connectionRefused, playScene, webhookTo } from '#test-cluster/sim/scene'

const details = { kind: 'CONNECT', errorType: '', contentType: '', truncated: false } as const
const answers = {
  stale: {
    outcome: 'BROKEN_OFF',
    status: 0,
    details: { ...details, errorType: staleConnectionType },
  },
  refused: connectionRefused,
  500: { outcome: 'FAILED_RETRYABLE', status: 500, details: { ...details, kind: 'HTTP_STATUS' } },
  snooze: { outcome: 'FAILED_RETRYABLE', status: 500, snoozeMs: 1_000 },
} as const

interface Case {
  /** The receiver's first answers. It accepts the request after them. */
  readonly script: readonly (keyof typeof answers)[]
  readonly policy?: object
  /** Each request's attempt number and second. */
  readonly expected: string
}

const waits = [2_000, 5_000, 9_000].map(toDuration)
const rule = { errorTypes: [staleConnectionType], action: 'RETRY_ACTION_RETRY' }
const cases: readonly Case[] = [
  { script: ['stale', 'refused'], expected: '1@0 2@0 2@2' },
  { script: ['stale', 'refused', 'refused'], expected: '1@0 2@0 2@2 3@7' },
  { script: ['stale', 500], expected: '1@0 2@0 3@5' },
  { script: [500, 'stale', 'refused'], expected: '1@0 2@2 3@2 3@7' },
  { script: ['snooze', 'stale', 'refused', 'refused'], expected: '1@0 1@1 2@1 2@3 3@8' },
  // These two retries have had their wait.
  { script: ['stale', 'refused'], policy: { maxAttempts: 2 }, expected: '1@0 2@2' },
  { script: ['stale', 'refused'], policy: { rules: [rule] }, expected: '1@0 2@2 3@7' },
]

test('an immediate retry that cannot connect is free, and its skipped wait follows (REUSE-5)', () => {
  const scripts = cases.map(({ script }) => [...script])
  const answer = (url: string) => {
    const next = scripts[Number(new URL(url).pathname.slice(1))]?.shift()
    return next === undefined ? {} : answers[next]
  }
  return playScene({ nodes: 1, shards: 1, answer }, async (scene) => {
    for (const [at, { policy }] of cases.entries()) {
      const retryPolicy = { waits, jitter: 0, maxAttempts: 4, ...policy }
      await scene.createTasks(`t${at}`, 1, { ...webhookTo(`host${at}`, `${at}`), retryPolicy })
    }
    await scene.pass(12)
    const seen = cases.map((_, at) => {
      const requests = scene.requests(`t${at}`)
      const toSecond = (atMs: number) => Math.round((atMs - (requests[0]?.fromMs ?? 0)) / 1_000)
      return requests.map(({ attempt, fromMs }) => `${attempt}@${toSecond(fromMs)}`).join(' ')
    })
    assert.deepEqual(
      seen,
      cases.map(({ expected }) => expected),
    )
  })
})
