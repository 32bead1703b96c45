// Compares the shard's answer to a late signal with a model that remembers a job's whole history,
// of which the record keeps only a part. A failure means that a late signal ships an order which
// its job has begun to cancel, or that it cannot repair a job which has only thrown (SIGNAL-4).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import type { AttemptResult } from '../command.ts'
import type { StepReport } from '../records/step-records.ts'
import { buildWriteTarget, plain, Shard } from '../testing/family-shard.ts'

const extra = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), handler: 'job' }
const definition = { ...plain, retry: { ...plain.retry, maxAttempts: 1, maxAgeMs: 0 }, extra }
const key = 'n/job'

/** A job that has stored the wait `paid`, which times out before the next pass. */
class WaitingJob {
  readonly shard: Shard
  #stepCount = 0

  constructor(level?: number) {
    this.shard = new Shard(level)
    this.shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition })
    this.shard.grant('job', 'worker')
    this.save({ name: 'paid', kind: 'SIGNAL', state: 'WAITING', endedAtMs: 2_000 })
  }

  save(given: Partial<StepReport> = {}): string {
    const blank = { error: '', errorType: '', startedAtMs: 0, endedAtMs: 0, task: '', log: [] }
    const run = { ...blank, kind: 'RUN', state: 'COMPLETED', result: new Uint8Array(0) } as const
    const step = { ...run, name: `step-${++this.#stepCount}`, ...given }
    const token = this.shard.task('job').lease?.token ?? 0
    assert.equal(this.shard.apply({ type: 'SaveStep', key, token, step, child: undefined }), 'ok')
    return step.name
  }

  blame(name: string): void {
    const token = this.shard.task('job').lease?.token ?? 0
    this.shard.apply({ type: 'BlameStep', key, token, name })
  }

  end(outcome: AttemptResult['outcome'], errorType?: string): void {
    const { clockMs } = this.shard.shell.machine
    const suspends = outcome === 'SNOOZED' && { awaitsSteps: true, agesAnew: true }
    const details =
      errorType === undefined
        ? undefined
        : ({ kind: 'WORKER', errorType, contentType: '', truncated: false } as const)
    this.shard.run('job', outcome, {
      startedAtMs: clockMs,
      endedAtMs: clockMs,
      details,
      ...suspends,
    })
    this.shard.advance(clockMs + 2_000)
  }

  begin(): void {
    if (this.shard.task('job').state === 'FAILED') assert.equal(this.shard.redrive('job'), 'ok')
    assert.equal(this.shard.grant('job', 'worker'), 'RUNNING')
  }

  signal(name = 'paid'): string | undefined {
    const { shell } = this.shard
    const sender = { actor: 'bank', requestHash: 1 }
    const command = {
      type: 'SignalTask',
      key,
      name,
      result: Uint8Array.of(1),
      sender,
    } as const
    const { appliedIndex, clockMs: atMs } = shell.machine
    const [outcome] = shell.apply(appliedIndex + 1, { atMs, commands: [command] })
    return outcome?.ok ? outcome.signalNote : outcome?.code
  }
}

/** What a handler does in a pass after the timeout, and whether a step may begin in it. */
const passes = {
  throws: { isStep: false, act: (job) => job.end('FAILED_PERMANENT') },
  runsOutOfRetries: { isStep: false, act: (job) => job.end('FAILED_RETRYABLE') },
  snoozes: { isStep: false, act: (job) => job.end('SNOOZED') },
  hangs: { isStep: true, act: (job) => job.end('TIMED_OUT') },
  losesItsProcess: { isStep: true, act: (job) => job.end('FAILED_RETRYABLE', 'ProcessCrashed') },
  cancelsOrder: {
    isStep: true,
    act(job) {
      job.save()
      job.end('FAILED_PERMANENT')
    },
  },
  diesInStep: {
    isStep: true,
    act(job) {
      job.blame(job.save({ state: 'FAILED' }))
      job.end('FAILED_PERMANENT')
    },
  },
} satisfies Record<string, { isStep: boolean; act: (job: WaitingJob) => void }>

const names = Object.keys(passes) as (keyof typeof passes)[]

test('SIGNAL-4: a dead letter accepts a late signal if and only if no step may have begun', async () => {
  const history = fc.array(fc.constantFrom(...names), { minLength: 1, maxLength: 4 })
  const throwCounts = fc.constantFrom(0, 0, 1, 12)
  const property = fc.property(
    history,
    throwCounts,
    fc.boolean(),
    (first, throwCount, hasNeighbour) => {
      const job = new WaitingJob()
      // The first redrive forgets this failure from before the timeout, which shortens the list.
      if (hasNeighbour) job.save({ state: 'FAILED' })
      job.end('SNOOZED')
      const all = [...first, ...Array.from({ length: throwCount }, () => 'throws' as const)]
      for (const name of all) {
        job.begin()
        passes[name].act(job)
      }
      job.shard.shell.flushAll()
      job.shard.shell.restart()
      const withoutSteps = all.at(-1) === 'snoozes' ? 'NOT_DEAD' : 'NEEDS_REDRIVE'
      assert.equal(
        job.signal(),
        all.some((name) => passes[name].isStep) ? 'STEP_BEGAN' : withoutSteps,
      )
    },
  )
  await fc.assert(property, { numRuns: 300 })
})

test('SIGNAL-5: a late signal overtakes its twin, but no outcome that came between them', () => {
  // The twin is as long as `paid`, but has begun later. The rival has won a race against it.
  for (const [twinEndMs, rivalEndMs, expected] of [
    [3_000, 2_500, 'paid rival twin'],
    [3_000, 1_500, 'rival twin paid'],
    [9_000, 2_500, 'paid rival twin'],
    [9_000, 1_500, 'rival twin paid'],
  ] as const) {
    const job = new WaitingJob()
    const twin = { startedAtMs: twinEndMs - 2_000, endedAtMs: twinEndMs }
    job.save({ name: 'twin', kind: 'SIGNAL', state: 'WAITING', ...twin })
    job.save({ name: 'rival', kind: 'SLEEP', state: 'WAITING', endedAtMs: rivalEndMs })
    job.end('SNOOZED')
    job.shard.advance(4_000)
    job.begin()
    job.end('FAILED_PERMANENT')
    job.shard.advance(10_000)
    assert.equal(job.signal('twin'), 'NEEDS_REDRIVE')
    job.begin()
    const list = job.shard.task('job').extra?.steps?.list ?? []
    assert.equal(list.map(({ name }) => name).join(' '), expected)
  }
})

test('a crash of its process keeps a job from a late signal only from feature level 17', () => {
  const answers = [16, 17].map((level) => {
    const job = new WaitingJob(level)
    job.end('SNOOZED')
    job.begin()
    passes.losesItsProcess.act(job)
    return job.signal()
  })
  assert.deepEqual(answers, ['NEEDS_REDRIVE', 'STEP_BEGAN'])
})

test('a job that has died below feature level 16 accepts its signal after the finalize', () => {
  const job = new WaitingJob(15)
  job.end('SNOOZED')
  job.begin()
  job.end('FAILED_PERMANENT')
  assert.equal(job.signal(), 'NOT_FINALIZED')
  job.shard.apply({ type: 'RaiseLevel', level: 16 })
  assert.equal(job.signal(), 'NEEDS_REDRIVE')
})
