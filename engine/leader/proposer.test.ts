// Tests how commands are batched into log entries. A failure means that callers get each other's
// answers, writes are reordered, or a burst of callers exhausts memory instead of being rejected.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { LogIndex } from '#base/brand'
import type { SchedulerError } from '#engine/kernel/errors'
import { commandToFields, decodeBatch } from '#engine/shard/codec/command-codec'
import {
  nextTurn,
  type SoloRaftGroup,
  startSoloRaftGroup,
  until,
} from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import * as fc from '#fast-check'
import type { Command, Outcome } from '#machine'
import type { Entry } from '#raft/core'
import type { StateMachine } from '#raft/host/ports'
import {
  batchBytesMax,
  batchCommandsMax,
  bytesQueuedMax,
  commandsQueuedMax,
  entriesInFlightMax,
  Proposer,
} from './proposer.ts'

/** A state machine that answers each command with its number, and records each entry's commands. */
class NumberedAnswers implements StateMachine {
  appliedIndex = 0 as LogIndex
  readonly batches: number[][] = []
  last: readonly Command[] = []

  attach(): void {}

  apply(entries: readonly Entry[], results: unknown[]): number {
    for (const { index, kind, payload } of entries) {
      this.appliedIndex = index
      const numbers: number[] = []
      if (kind === 'command') this.last = decodeBatch(payload).commands
      for (const command of kind === 'command' ? this.last : []) {
        if (command.type === 'RenewSession') numbers.push(command.sessionId)
      }
      if (kind === 'command') this.batches.push(numbers)
      results.push(numbers.map((version): Outcome => ({ ok: true, version, repeated: false })))
    }
    return entries.length
  }

  cutSnapshot(): Promise<never> {
    return Promise.reject(new Error('nobody asks a lone replica for a snapshot'))
  }

  stageSnapshot(): Promise<never> {
    return Promise.reject(new Error('nobody sends a lone replica a snapshot'))
  }

  stagedChunks(): number {
    return 0
  }

  async installSnapshot(): Promise<void> {}
}

interface Fixture extends SoloRaftGroup {
  readonly machine: NumberedAnswers
  readonly proposer: Proposer
}

async function start(t: TestContext, options: { readonly leads: boolean }): Promise<Fixture> {
  const machine = new NumberedAnswers()
  const raftGroup = startSoloRaftGroup(machine)
  t.after(() => raftGroup.stop())
  if (options.leads) {
    raftGroup.handle.campaign()
    await until(() => raftGroup.handle.isLeader && machine.appliedIndex === 1)
  }
  return { ...raftGroup, machine, proposer: new Proposer(raftGroup.handle, raftGroup.clock) }
}

interface Answer {
  readonly error: SchedulerError | undefined
  readonly numbers: readonly number[]
}

interface Ask {
  readonly numbers: readonly number[]
  readonly bytes?: number
  readonly isLeaderCommand?: boolean
}

function ask({ proposer, clock }: Fixture, call: Ask, timeoutMs = 1e9): Promise<Answer> {
  const commands = call.numbers.map((sessionId) =>
    commandToFields({ type: 'RenewSession', sessionId }),
  )
  const { bytes = 10, isLeaderCommand = false } = call
  const options = { bytes, isLeaderCommand, deadlineMs: clock.monotonicMs() + timeoutMs }
  return new Promise((resolve) => {
    proposer.propose(commands, options, (error, outcomes) => {
      resolve({ error, numbers: outcomes.map((outcome) => outcome.version) })
    })
  })
}

function numbersFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => first + i)
}

test('each caller gets the outcomes of its own commands; the log keeps the order', async (t) => {
  const fixture = await start(t, { leads: true })
  const bursts = fc.array(fc.array(fc.integer({ min: 1, max: 9 }), { maxLength: 8 }), {
    maxLength: 8,
  })
  await fc.assert(
    fc.property(bursts, async (sizes) => {
      const { batches } = fixture.machine
      batches.length = 0
      let next = 1
      const waiting: Promise<void>[] = []
      for (const burst of sizes) {
        for (const size of burst) {
          const numbers = numbersFrom(next, size)
          next += size
          const check = async (): Promise<void> => {
            assert.deepEqual(await ask(fixture, { numbers }), { error: undefined, numbers })
          }
          waiting.push(check())
        }
        await nextTurn()
      }
      await Promise.all(waiting)
      assert.deepEqual(batches.flat(), numbersFrom(1, next - 1))
    }),
    { numRuns: 60 },
  )
})

test('one caller waits for nobody; who comes during a write shares the next entry', async (t) => {
  const fixture = await start(t, { leads: true })
  fixture.log.hold()
  const first = ask(fixture, { numbers: [1] })
  await until(() => fixture.core.lastIndex === 2)
  const rest: Promise<Answer>[] = []
  for (let number = 2; number <= 40; number += 1) {
    rest.push(ask(fixture, { numbers: [number] }))
    await nextTurn()
  }
  assert.equal(fixture.core.lastIndex, 2, 'the others wait')
  fixture.log.letThrough()
  await Promise.all([first, ...rest])
  assert.deepEqual(fixture.machine.batches, [[1], numbersFrom(2, 39)])
})

test('clients and the leader scheduler do not wait for each other', async (t) => {
  const fixture = await start(t, { leads: true })
  const { proposer, core, log, clock } = fixture
  const cancel = { type: 'CancelTask', key: 'a/b', expectedVersion: 0, requestHash: 0 } as const
  log.hold()
  const leaderEntry = ask(fixture, { numbers: [1], isLeaderCommand: true })
  await until(() => core.lastIndex === 2)
  const client = new Promise<void>((resolve) => {
    const options = { bytes: 10, deadlineMs: clock.monotonicMs() + 1e9 }
    proposer.propose([commandToFields(cancel)], options, () => resolve())
  })
  await until(() => core.lastIndex === 3)
  // An executor's report, for which nobody waits.
  const late = ask(fixture, { numbers: [3] })
  for (let turn = 0; turn < 20; turn += 1) await nextTurn()
  assert.equal(core.lastIndex, 3, 'clients share entries')
  const next = ask(fixture, { numbers: [4], isLeaderCommand: true })
  await until(() => core.lastIndex === 4)
  log.letThrough()
  await Promise.all([leaderEntry, client, late, next])
  // The leader's entry included the waiting clients.
  assert.deepEqual(fixture.machine.batches, [[1], [], [4, 3]])
})

test('an entry is bounded in commands and bytes, entries in flight in number', async (t) => {
  const fixture = await start(t, { leads: true })
  fixture.log.hold()
  const each = 300
  const waiting = numbersFrom(0, 30).map((i) =>
    ask(fixture, { numbers: numbersFrom(1 + i * each, each) }),
  )
  await until(() => fixture.core.lastIndex > 1)
  for (let turn = 0; turn < 20; turn += 1) await nextTurn()
  assert.equal(fixture.core.lastIndex - 1, entriesInFlightMax)
  fixture.log.letThrough()
  await Promise.all(waiting)
  for (const batch of fixture.machine.batches) assert.ok(batch.length <= batchCommandsMax)
  assert.ok(fixture.machine.batches.length >= 9_000 / batchCommandsMax)

  fixture.machine.batches.length = 0
  const bytes = batchBytesMax / 2
  await Promise.all(numbersFrom(1, 4).map((n) => ask(fixture, { numbers: [n], bytes })))
  assert.deepEqual(fixture.machine.batches, [
    [1, 2],
    [3, 4],
  ])
  // An oversized command gets its own entry, because rejecting it is not the proposer's job.
  fixture.machine.batches.length = 0
  const big = { numbers: [1], bytes: batchBytesMax * 2 }
  await Promise.all([ask(fixture, big), ask(fixture, { numbers: [2] })])
  assert.deepEqual(fixture.machine.batches, [[1], [2]])
})

test('a full queue refuses by name, and works again when it has drained', async (t) => {
  const fixture = await start(t, { leads: true })
  fixture.log.hold()
  const waiting = numbersFrom(0, 50).map(() => ask(fixture, { numbers: numbersFrom(1, 1_000) }))
  const refusal = ask(fixture, { numbers: [1] })
  assert.equal(fixture.proposer.queued, commandsQueuedMax, 'it was not taken in')
  const refused = await refusal
  assert.equal(refused.error?.code, 'OVERLOADED')
  assert.deepEqual(refused.error.metadata, { limit: 'commandsQueuedMax' })
  assert.ok(refused.error.retryAfterMs > 0)
  assert.equal(fixture.proposer.queued, commandsQueuedMax)
  // The leader's own commands bypass the limit, so that clients cannot stop the shard's clock.
  const leaderEntry = ask(fixture, { numbers: [7], isLeaderCommand: true })
  fixture.log.letThrough()
  for (const answer of await Promise.all(waiting)) assert.equal(answer.error, undefined)
  assert.deepEqual(await leaderEntry, { error: undefined, numbers: [7] })
  assert.equal(fixture.proposer.queued, 0)
  assert.equal((await ask(fixture, { numbers: [1] })).error, undefined)

  fixture.log.hold()
  const heavy = ask(fixture, { numbers: [1], bytes: bytesQueuedMax })
  const over = await ask(fixture, { numbers: [2], bytes: 1 })
  assert.equal(over.error?.code, 'OVERLOADED', 'bytes are bounded as well')
  fixture.log.letThrough()
  await heavy
})

test('a replica that does not lead refuses: nothing happened, ask elsewhere', async (t) => {
  const fixture = await start(t, { leads: false })
  const answers = await Promise.all([
    ask(fixture, { numbers: [1] }),
    ask(fixture, { numbers: [2, 3] }),
  ])
  for (const { error, numbers } of answers) {
    assert.equal(error?.code, 'NO_LEADER')
    assert.equal(error.tryAgain, 'yes')
    assert.deepEqual(numbers, [])
  }
})

test('who waited too long is told that it may have happened, and others go on', async (t) => {
  const fixture = await start(t, { leads: true })
  fixture.log.hold()
  const slow = ask(fixture, { numbers: [1] }, 50)
  await until(() => fixture.core.lastIndex === 2)
  const later = ask(fixture, { numbers: [2] })
  fixture.clock.pass(60)
  const answer = await slow
  assert.equal(answer.error?.code, 'OUTCOME_UNKNOWN')
  assert.equal(answer.error.tryAgain, 'sameRequestId')
  fixture.log.letThrough()
  assert.deepEqual(await later, { error: undefined, numbers: [2] })
  assert.deepEqual(fixture.machine.batches, [[1], [2]], 'unknown is not no')
})

test('who gave up before its turn came is told that nothing happened, and nothing does', async (t) => {
  const fixture = await start(t, { leads: true })
  fixture.log.hold()
  const first = ask(fixture, { numbers: [1] })
  await until(() => fixture.core.lastIndex === 2)
  const late = ask(fixture, { numbers: [2] }, 50)
  const later = ask(fixture, { numbers: [3] })
  fixture.clock.pass(60)
  fixture.log.letThrough()
  assert.deepEqual(await first, { error: undefined, numbers: [1] })
  const answer = await late
  assert.equal(answer.error?.code, 'PROPOSAL_DROPPED')
  assert.equal(answer.error.tryAgain, 'yes')
  assert.deepEqual(await later, { error: undefined, numbers: [3] })
  assert.deepEqual(fixture.machine.batches, [[1], [3]])
})

test('TOPOLOGY-17: while an older node is there, the log says nothing that it does not know', async (t) => {
  const { handle, clock, machine } = await start(t, { leads: true })
  const reservation = { key: 'k', windowMs: 0, onConflict: 'DEBOUNCE' } as const
  const named = { type: 'CreateTask', key: 'default/a', requestHash: 1 } as const
  const create = { ...named, definition: anyDefinition, reservation }
  const withNewFields = { ...create, reservation: { ...reservation, maxWaitMs: 3 } }
  for (const allowsNewFields of [false, true]) {
    const proposer = new Proposer(handle, clock, () => (allowsNewFields ? 7 : 6))
    const options = { bytes: 10, deadlineMs: clock.monotonicMs() + 1e9 }
    await new Promise<void>((resolve) => {
      proposer.propose([commandToFields(withNewFields)], options, () => resolve())
    })
    assert.deepEqual(machine.last, [allowsNewFields ? withNewFields : create])
  }
})

test('TOPOLOGY-17: a command above the level fails its own call, and no other', async (t) => {
  const { handle, clock, machine } = await start(t, { leads: true })
  const proposer = new Proposer(handle, clock, () => 9)
  const renew = { type: 'RenewSession', sessionId: 1 } as const
  const options = { bytes: 10, deadlineMs: clock.monotonicMs() + 1e9 }
  const calls = [[renew, { type: 'RaiseLevel', level: 10 } as const], [renew]].map(
    (commands) =>
      new Promise((resolve) => {
        proposer.propose(commands.map(commandToFields), options, (error) => resolve(error?.code))
      }),
  )
  assert.deepEqual(await Promise.all(calls), ['UPGRADE_NOT_FINALIZED', undefined])
  assert.deepEqual(machine.last, [renew])
})
