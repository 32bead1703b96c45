// The TypeScript driver's job `script`, which takes the steps that its input lists (jobs.md).

import { setTimeout as sleep } from 'node:timers/promises'
import { job, type Member, NonRetryableError, type RunContext, StepFailed } from '#sdk'

export interface Action {
  readonly do:
    | ('run' | 'sleep' | 'wait' | 'call' | 'enqueue')
    | ('parallel' | 'try' | 'swallow' | 'first' | 'unless-old' | 'dawdle')
  readonly name?: string
  readonly how?: 'permanent' | 'unstorable' | 'nested' | 'nested-unnamed' | 'start' | 'last'
  readonly fails?: number
  readonly millis?: number
  readonly size?: number
  readonly inner?: readonly Action[]
}

export const script = job('script', {
  retry: { after: ['100ms', '100ms'] },
  exemptWaits: ['removed', 'round-*'],
  run: (input: { actions: readonly Action[] }, context): Promise<string> =>
    perform(input.actions, context),
})

async function perform(actions: readonly Action[], context: RunContext): Promise<string> {
  const answers: string[] = []
  for (const action of actions) answers.push(await performOne(action, context))
  return answers.join(' ')
}

async function performOne(action: Action, context: RunContext): Promise<string> {
  const { name = '', how, fails = 0, millis = 0, size = 0, inner = [] } = action
  const { step } = context
  const child = (): Member<string> => script.with({ actions: inner })
  switch (action.do) {
    case 'run':
      return await step.run(name, async ({ idempotencyKey, attemptNumber, lastAttempt }) => {
        context.log.info(idempotencyKey)
        await sleep(millis)
        if (how?.startsWith('nested')) await step.sleep('inner', 0)
        if (how === 'start') await context.start(child())
        if (how === 'unstorable') return Number.NaN as never
        if (how === 'permanent' && context.task.redriveCount === 0)
          throw new NonRetryableError('no')
        if (attemptNumber <= fails) throw new Error('no')
        if (how === 'last') return String(lastAttempt || context.lastAttempt)
        return `${name}@${context.attemptNumber}${'x'.repeat(size)}`
      })
    case 'sleep':
      return await step.sleep(name, millis).then(() => 'slept')
    case 'wait':
      return String(await step.waitFor(name, { timeout: '1h' }))
    case 'dawdle':
      return await sleep(millis).then(() => perform(inner, context))
    case 'unless-old':
      return context.task.labels['code'] === 'old' ? 'skipped' : await perform(inner, context)
    case 'call':
      return await step.call(name, child())
    case 'enqueue':
      return (await step.enqueue(name, child())).id
    case 'parallel':
      return (await Promise.all(inner.map((one) => performOne(one, context)))).join('|')
    case 'first':
      return context.attemptNumber === 1 ? await perform(inner, context) : 'skipped'
    case 'swallow':
      return await perform(inner, context).catch(() => 'swallowed')
    case 'try':
      return await perform(inner, context).catch((error: unknown) => {
        if (error instanceof StepFailed) return `caught:${error.step}`
        throw error
      })
  }
}
