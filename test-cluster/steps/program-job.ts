// The model's only job, which interprets a program with the steps of the TypeScript client.

import { application, job, NonRetryableError, type RunContext, StepFailed, unchecked } from '#sdk'
import type { StepLedger } from './ledger.ts'
import { type Instruction, mixValue, type Program, type ProgramInput } from './programs.ts'

export const programJob = job('program', {
  input: unchecked<unknown>(),
  output: unchecked<number>(),
  // The timeout is shorter than most programs, so it has to apply to each step (STEP-2).
  timeout: '6s',
  retry: { attempts: 4, minBackoff: '200ms', maxBackoff: '1s' },
})
application({ name: 'model', jobs: [programJob] })

export interface WorkerProcess {
  readonly ledger: StepLedger
  /** Each version of the code begins with a step that the others do not have. */
  readonly version: number
  /** Takes virtual time. It takes longer if the process is stalled, and for ever if it dies. */
  readonly work: (ms: number) => Promise<void>
}

export class ProgramRun {
  readonly #process: WorkerProcess
  readonly #context: RunContext
  readonly #input: ProgramInput
  readonly #path: string

  constructor(process: WorkerProcess, input: ProgramInput, context: RunContext) {
    this.#process = process
    this.#context = context
    this.#input = input
    this.#path = input.path ?? context.task.taskId
  }

  async finish(): Promise<number> {
    const { program, value, isDoomed } = this.#input
    await this.#run(`version-${this.#process.version}`, 0, () => 0)
    if (isDoomed === true) throw new NonRetryableError('doomed')
    return await this.#interpret(program, value)
  }

  async #interpret(program: Program, start: number): Promise<number> {
    let value = start
    for (const one of program) value = await this.#execute(one, value)
    return value
  }

  async #execute(one: Instruction, value: number): Promise<number> {
    const { step, task } = this.#context
    const { name } = one
    const path = `${this.#path}/${name}`
    switch (one.type) {
      case 'run':
        return await this.#run(name, one.workMs, (attempt) => {
          if (attempt <= one.failureCount) throw new Error('flaky')
          return mixValue(value, name)
        })
      case 'broken':
        return await this.#run(name, 0, () => {
          if (task.redriveCount === 0) throw new NonRetryableError('broken')
          this.#process.ledger.note(task.parent ? 'a redriven call' : 'a redriven step')
          return mixValue(value, name)
        })
      case 'sleep':
        await this.#process.ledger.watchSleep(path, one.ms, () => step.sleep(name, one.ms))
        return value
      case 'call':
        return await step.call(name, programJob.with({ program: one.program, value, path }))
      case 'enqueue':
        await step.enqueue(name, programJob.with({ program: one.program, value, path }))
        return value
      case 'loop':
        return await this.#loop(one, value)
      case 'parallel':
        return mixValue(
          ...(await Promise.all(one.branches.map((branch) => this.#interpret(branch, value)))),
        )
      case 'catch':
        await this.#catchDoom(one, path)
        return await this.#interpret(one.fallback, value)
    }
  }

  async #loop(
    { name, count, repeatsName }: Instruction & { type: 'loop' },
    start: number,
  ): Promise<number> {
    let value = start
    for (let at = 0; at < count; at += 1) {
      const [own, before] = [`${name}-${at}`, value]
      const compute = (): number => mixValue(before, own)
      const numbered = at === 0 ? name : `${name}#${at + 1}`
      value = await (repeatsName
        ? this.#run(name, 1_800, compute, numbered)
        : this.#run(own, 100, compute))
    }
    return value
  }

  async #catchDoom({ name, doom }: Instruction & { type: 'catch' }, path: string): Promise<void> {
    const { ledger } = this.#process
    const fail = (): never => {
      throw doom === 'permanent' ? new NonRetryableError('doomed') : new Error('doomed')
    }
    try {
      if (doom !== 'child') await this.#run(name, 50, fail)
      else
        await this.#context.step.call(
          name,
          programJob.with({ program: [], value: 0, path, isDoomed: true }),
        )
      ledger.check(false, `the doomed step ${path} has succeeded`)
    } catch (error) {
      ledger.check(error instanceof StepFailed, `STEP-3: ${path} has thrown ${String(error)}`)
      // A child can also fail because it has lost too many workers, which a redrive mends.
      if (!String(error).includes('doomed')) throw error
      ledger.note(`a caught failure by ${doom}`)
    }
  }

  #run(
    name: string,
    workMs: number,
    compute: (attempt: number) => number,
    storedName = name,
  ): Promise<number> {
    const { step, task, fencingToken: token } = this.#context
    const { ledger, work } = this.#process
    return step.run(name, async ({ idempotencyKey, attemptNumber }) => {
      ledger.beginWork({ taskId: task.taskId, path: this.#path, token }, storedName, idempotencyKey)
      await work(workMs)
      return compute(attemptNumber)
    })
  }
}
