// Explores all states of the Raft core within small bounds. A failure means that the core has an
// unsafe state, or that the exploration misses states.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { thriftyFlags } from '../../../scripts/test-runner/test-process.ts'
import { findMutant } from '../mutants/bank.ts'
import { Explorer, type ExploreResult } from './explorer.ts'
import { openCore } from './open-core.ts'
import type { Scope } from './scope.ts'
import { findScope, quickScopes, scopeWith } from './scopes.ts'

// A failure means that message loss, duplication, reordering, timeouts and a crash can make three
// replicas diverge or lose a committed entry. `npm run find-bugs -- raft-states` prints the
// sequence.
// Run: slow

const core = await openCore()
const statesMax = 1_000_000
const results = new Map<Scope, ExploreResult>()

function explore(scope: Scope): ExploreResult {
  const limits = { statesMax, msMax: Number.POSITIVE_INFINITY, now: () => 0 }
  const result = results.get(scope) ?? new Explorer(core, scope, limits).run()
  results.set(scope, result)
  return result
}

describe('every state', () => {
  for (const scope of quickScopes) {
    test(`of "${scope.name}" is safe`, (t) => {
      const result = explore(scope)
      assert.equal(result.violation?.message, undefined)
      assert.ok(result.isComplete, 'all states of the scope fit into the bounds of the test')
      // A scope in which nothing is committed proves nothing.
      const atLeast = scope.entriesMax + (scope.termMax > 1 || scope.changes.length > 0 ? 2 : 1)
      assert.ok(result.committed >= atLeast, `${result.committed} entries were committed`)
      t.diagnostic(`note: "${scope.name}": ${result.states} states, depth ${result.depth}`)
    })
  }
})

test('merging states that differ only in node names loses no state', () => {
  const scope = scopeWith({ termMax: 2, entriesMax: 0, crashesMax: 0 })
  const reduced = explore(scope)
  const whole = explore({ ...scope, symmetry: false })
  assert.ok(reduced.isComplete && whole.isComplete)
  assert.equal(reduced.unreducedStates, whole.states)
  assert.ok(reduced.states * 5 < whole.states)
})

test('the abstract flow control commits as much as the real one', () => {
  // Both modes commit as many entries, and the less constrained one needs no more steps.
  const scope = findScope('real flow')
  const any = explore({ ...scope, flow: 'any' })
  const real = explore(scope)
  assert.ok(any.isComplete && real.isComplete)
  assert.equal(any.committed, real.committed)
  assert.ok(any.depth <= real.depth)
})

/** Explores in a process of its own into which a bug was planted. */
function exploreWith(mutant: string, scope: string): string {
  const hook = join(import.meta.dirname, '../mutants/hook.ts')
  const main = join(import.meta.dirname, './main.ts')
  const ran = spawnSync(process.execPath, [...thriftyFlags, '--import', hook, main, scope], {
    env: { ...process.env, MUTANT: JSON.stringify(findMutant(mutant)) },
    encoding: 'utf8',
  })
  assert.equal(ran.status, 1, ran.stdout + ran.stderr)
  return ran.stdout
}

describe('the exploration finds the bug if', () => {
  test('an entry of an old term is committed by counting (PITFALL-1): figure 8 is found', () => {
    const found = exploreWith('old-term-commit', 'terms')
    assert.match(found, /violated: who can be elected has all that is committed/)
    assert.match(found, /^message 3 1 AppendEntriesReply term=3 accepted=on index=1$/m)
  })
  test('a vote is given twice (PITFALL-2)', () => {
    assert.match(exploreWith('vote-twice', 'terms'), /violated: one vote per term/)
  })
})
