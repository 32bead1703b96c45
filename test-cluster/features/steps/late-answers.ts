// The part of the model in which signals miss their timeouts. Its jobs throw when a required signal
// does not come. They are then answered and redriven in every way, and have to finish with each
// step done once (SIGNAL-4) and each race won as before (SIGNAL-5).

import assert from 'node:assert/strict'
import type { Prng } from '#base/prng'
import type { StepLedger } from './ledger.ts'
import type { Operator, Stage } from './operator.ts'
import { inHandlerTool, type Instruction, type Program } from './programs.ts'

interface Table {
  readonly stage: Stage
  readonly prng: Prng
  readonly operator: Operator
  readonly ledger: StepLedger
}

/** What happens to a dead letter next. `refused` sends a signal that has to be too late. */
type Move = 'redrive' | { readonly accepted: string } | { readonly refused: string }

const waitMsMax = 240_000
const timeoutMs = 200

const run = (name: string): Instruction => ({ type: 'run', name, failureCount: 0, workMs: 0 })
const optional = (name: string): Instruction => ({ type: 'signal', name, ms: timeoutMs })
const required = (name: string): Instruction => ({
  type: 'signal',
  name,
  ms: timeoutMs,
  isRequired: true,
})

export class LateAnswers {
  readonly #table: Table

  constructor(table: Table) {
    this.#table = table
  }

  /** Needs a running worker. `disturb` is called once, after the first round of moves. */
  async play(disturb: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    const { operator, ledger } = this.#table
    const scenes = Object.entries(this.#drawScenes())
    for (const [taskId, [middle]] of scenes)
      await operator.enqueue({ taskId }, [run('charge'), ...middle, run('ship')])
    const roundCount = Math.max(...scenes.map(([, [, ...moves]]) => moves.length))
    for (let round = 0; round < roundCount; round += 1) {
      for (const [taskId, [, ...moves]] of scenes) await this.#move(taskId, moves[round])
      if (round === 0) await disturb()
    }
    for (const [taskId] of scenes) {
      assert.equal(await this.#awaitEnd(taskId), 'COMPLETED', `SIGNAL-4: ${taskId} is not repaired`)
      for (const name of ['charge', 'ship']) {
        const count = ledger.countWork(taskId, name)
        ledger.check(count === 1, `SIGNAL-4: ${taskId} has run ${name} ${count} times`)
      }
    }
    const winners = ledger.listChoices('late-loser', '0')
    ledger.check(winners.length === 1, `SIGNAL-5: a race was ${winners.join(', and then ')}`)
    ledger.checkSignals()
  }

  /** Returns each job's steps between its charge and its shipment, and the moves that repair it. */
  #drawScenes(): Record<string, readonly [Program, ...Move[]]> {
    const tool = this.#table.prng.range(0, inHandlerTool + 1)
    const branches = [[required('0.a')], [required('0.b')]]
    // The required wait begins in the pass of the race, so no step follows the loser's timeout.
    const losing = [[optional('0.a')], [{ ...run('0.b'), workMs: timeoutMs }]]
    const outlasting = { ...required('1'), ms: 2 * timeoutMs }
    return {
      'late-alone': [[required('0')], 'redrive', { accepted: '0' }, 'redrive'],
      'late-loser': [
        [{ type: 'race', name: '0', branches: losing }, outlasting],
        { accepted: '1' },
        { accepted: '0.a' },
        'redrive',
      ],
      'late-both': [
        [{ type: 'parallel', name: '0', tool, branches }],
        { accepted: '0.b' },
        'redrive',
        { accepted: '0.a' },
        'redrive',
      ],
      'late-either': [[{ type: 'race', name: '0', branches }], { accepted: '0.b' }, 'redrive'],
      'late-after-step': [
        [optional('0'), { type: 'broken', name: '1' }, required('2')],
        { refused: '0' },
        'redrive',
        { refused: '0' },
        { accepted: '2' },
        'redrive',
      ],
    }
  }

  async #move(taskId: string, move: Move | undefined): Promise<void> {
    if (move === undefined) return
    assert.equal(await this.#awaitEnd(taskId), 'FAILED', `${taskId} should be a dead letter`)
    if (move === 'redrive') return await this.#redrive(taskId)
    const { stage, ledger } = this.#table
    const name = 'accepted' in move ? move.accepted : move.refused
    const request = { taskId, name, value: '{"by":"late"}', requestId: `${taskId}-${name}` }
    const { outcome, warnings } = await stage.call('SignalTask', request)
    const answer = [
      outcome.replace('SIGNAL_OUTCOME_', ''),
      ...warnings.map(({ code }) => code),
    ].join()
    const expected = 'accepted' in move ? 'DELIVERED,REDRIVE_NEEDED' : 'TOO_LATE,SIGNAL_TOO_LATE'
    assert.equal(answer, expected, `SIGNAL-4: the late signal ${name} of ${taskId} is ${answer}`)
    if ('accepted' in move) ledger.replaceTimeout(taskId, name, 'late')
  }

  async #redrive(taskId: string): Promise<void> {
    const { stage, prng } = this.#table
    const filter = { taskIdPrefix: taskId }
    const ways = [
      () => stage.call('RedriveDeadLetter', { taskId }),
      () => stage.call('RerunTask', { taskId }),
      async () =>
        await stage.awaitOperation(
          await stage.call('RedriveDeadLetters', { queueId: 'default', filter }),
        ),
      async () => await stage.awaitOperation(await stage.call('BulkRerunTasks', { filter })),
    ]
    await prng.pick(ways)()
  }

  async #awaitEnd(taskId: string): Promise<string> {
    const { stage } = this.#table
    for (const lastMs = stage.nowMs + waitMsMax; ; await stage.pass(0.25)) {
      const { task } = await stage.call('GetTask', { taskId })
      if (task?.endTime) return task.state.replace('TASK_STATE_', '')
      assert.ok(stage.nowMs < lastMs, `${taskId} never ends`)
    }
  }
}
