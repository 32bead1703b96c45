// The model's only job, which interprets a program with the steps of the TypeScript client.

import { job, NonRetryableError, type RunContext, StepFailed, unchecked } from '#sdk'
import type { PassEvent } from './ledger.ts'
import {
  type Doom,
  inHandlerTool,
  type Instruction,
  mixValue,
  type Program,
  type ProgramInput,
  takenId,
} from './programs.ts'

export const programJob = job('program', {
  input: unchecked<unknown>(),
  output: unchecked<string>(),
  retry: { attempts: 4, minBackoff: '200ms', maxBackoff: '400ms' },
})

export interface WorkerProcess {
  readonly report: (event: PassEvent) => void
  /** Takes time inside a step. It takes longer in a stalled process, and for ever in a dead one. */
  readonly work: (ms: number, stalls: boolean) => Promise<void>
  /** Takes time outside of any step. */
  readonly pause: (ms: number) => Promise<void>
  readonly watchSleep: (step: string, ms: number, sleep: () => Promise<void>) => Promise<void>
  /** Every job begins with these steps, which differ between the versions of the code. */
  readonly firstSteps: readonly string[]
}

type Run = Omit<Instruction & { type: 'run' }, 'type' | 'failureCount'>

class Declined extends NonRetryableError {
  override readonly name = 'Declined'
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

  async finish(): Promise<string> {
    const { program, value, doom } = this.#input
    this.#report('begin')
    try {
      for (const name of this.#process.firstSteps) await this.#run({ name, workMs: 0 }, () => '')
      if (doom === 'child') throw new Declined('doomed')
      if (doom === 'misuse') await this.#context.step.sleep('doomed', '20000d')
      return await this.#interpret(program, value)
    } finally {
      this.#report('end')
    }
  }

  #report(type: PassEvent['type'], name = '', text = ''): void {
    const { task, idempotencyKey: jobKey, fencingToken: token } = this.#context
    const { taskId, redriveCount } = task
    this.#process.report({
      taskId,
      path: this.#path,
      jobKey,
      token,
      redriveCount,
      type,
      name,
      text,
    })
  }

  async #interpret(program: Program, start: string): Promise<string> {
    let value = start
    for (const one of program)
      value = await this.#execute(one, value).finally(() => this.#report('left', one.name))
    return value
  }

  async #execute(one: Instruction, value: string): Promise<string> {
    const { step, task } = this.#context
    const { name } = one
    switch (one.type) {
      case 'run':
        return await this.#run(one, (attempt) => {
          if (attempt <= one.failureCount) throw new Error('flaky')
          return mixValue(value, name)
        })
      case 'broken':
        return await this.#run({ name, workMs: 0 }, () => {
          if (task.redriveCount === 0) throw new NonRetryableError('broken')
          return mixValue(value, name)
        })
      case 'unstorable':
        this.#report('ask', name)
        await step.run(name, ({ idempotencyKey }) => {
          this.#report('work', name, idempotencyKey)
          return Number.NaN
        })
        return value
      case 'doomed':
        await this.#meetDoom(name, one.doom)
        throw new NonRetryableError(`the step ${name} has succeeded`)
      case 'sleep':
        await this.#process.watchSleep(`${this.#path} ${name}`, one.ms, () =>
          step.sleep(name, one.ms),
        )
        return value
      case 'signal': {
        const schema = unchecked<{ by: string }>()
        const answer = await step.waitFor(name, { timeout: one.ms, schema })
        this.#report('got', name, answer?.by ?? '')
        if (one.isRequired && answer === undefined) throw new NonRetryableError('unanswered')
        return value
      }
      case 'call':
      case 'enqueue': {
        const path = `${this.#path}${one.type === 'call' ? '/' : '+'}${name}`
        const child = programJob.with({ program: one.program, value, path })
        if (one.type === 'call') return await step.call(name, child)
        this.#report('saw', name, (await step.enqueue(name, child)).id)
        return value
      }
      case 'parallel': {
        if (one.tool === inHandlerTool) return await this.#runBesideHandler(one, value)
        const branches = one.branches.map((branch) => this.#interpret(branch, value))
        if (one.tool % 2 === 1) await Promise.allSettled(branches)
        return mixValue(...(await Promise.all(branches)))
      }
      case 'race': {
        const branches = one.branches.map((branch, at) =>
          this.#interpret(branch, value).then(() => at),
        )
        this.#report('chose', name, `won by ${await Promise.race(branches)}`)
        return value
      }
      case 'catch':
        await this.#interpret(one.body, value).catch((error: unknown) => this.#catch(name, error))
        return await this.#interpret(one.fallback, value)
    }
  }

  async #runBesideHandler(one: Instruction & { type: 'parallel' }, value: string): Promise<string> {
    const [first = [], ...rest] = one.branches
    let endedCount = 0
    const others = rest.map((branch) => this.#interpret(branch, value).finally(() => endedCount++))
    const own = this.#interpret(first, value).finally(() => {
      if (one.startMs) this.#report('chose', one.name, `${endedCount} had ended`)
    })
    await Promise.allSettled([own, ...others])
    return mixValue(...(await Promise.all([own, ...others])))
  }

  #meetDoom(name: string, doom: Doom): Promise<unknown> {
    const { step } = this.#context
    const child = programJob.with({ program: [], value: '', path: `${this.#path}/${name}`, doom })
    if (doom === 'taken') return step.enqueue(name, child, { id: takenId })
    if (doom === 'child' || doom === 'misuse') return step.call(name, child)
    return this.#run({ name, workMs: 0 }, () => {
      throw doom === 'permanent' ? new Declined('doomed') : new RangeError('doomed')
    })
  }

  #catch(name: string, error: unknown): void {
    // A step can also fail because it has lost too many workers, which a redrive mends.
    if (!(error instanceof StepFailed) || !error.message.includes('doomed')) throw error
    const { errorType, message, cause } = error
    this.#report('chose', name, `${errorType}: ${message}, caused by ${String(cause)}`)
  }

  async #run(one: Run, compute: (attempt: number) => string): Promise<string> {
    const { name, sharedName = name, workMs, pauseMs = 0, stalls = false } = one
    const { step, fencingToken } = this.#context
    this.#report('ask', name)
    if (pauseMs > 0) await this.#process.pause(pauseMs)
    const answer = await step.run(sharedName, async ({ idempotencyKey, attemptNumber }) => {
      this.#report('work', name, idempotencyKey)
      await this.#process.work(workMs, stalls)
      try {
        return `${compute(attemptNumber)}@${fencingToken}`
      } catch (error) {
        this.#report('threw', name)
        throw error
      }
    })
    this.#report('saw', name, answer)
    return answer.split('@')[0] ?? ''
  }
}
