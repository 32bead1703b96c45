// The part of the TypeScript driver that defines and runs the jobs of jobs.md.

import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { all, application, type Job, job, type JobUpdate, NonRetryableError } from '#sdk'
import { script } from './typescript-steps.ts'

const write = (line: object): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const add = job('add', {
  input: z.object({ a: z.int(), b: z.int() }),
  run: ({ a, b }) => ({ sum: a + b }),
})
const ping = job('ping', {
  monthly: { day: 31, at: '09:00', shortMonths: 'last-day' },
  timeZone: 'Europe/Berlin',
  run: () => {},
})
const charge = job('charge', {
  input: z.object({ customer: z.string() }),
  queue: 'billing',
  retry: { after: ['100ms', '200ms'] },
  timeout: '45s',
  priority: 3,
  startDeadline: '1h',
  concurrencyKey: ({ customer }) => customer,
  run({ customer }) {
    throw new Error(`the card of ${customer} was declined`)
  },
  onFailure({ customer }, { taskId, state, endReason, message }) {
    write({ event: 'failure', customer, taskId, state, endReason, message })
  },
})
const hold = job('hold', { input: z.object({ text: z.string() }) })
const list = job('list', {
  async run(_: void, { awaited }) {
    const lines = [`${awaited.completed} of ${awaited.total}`]
    for await (const { name, input, result } of awaited.results(add)) {
      lines.push(`${name}: ${input.a} ${result.sum}`)
    }
    for await (const { name, message } of awaited.failures()) lines.push(`${name}: ${message}`)
    return lines
  },
})
const minus = job('minus', {
  run: async (_: void, { awaited }) =>
    (await awaited.result(add, 'x')).sum - (await awaited.result(add, 'y')).sum,
})

const jobs = [
  list,
  minus,
  script,
  job('fan', {
    input: z.object({ n: z.int() }),
    retry: { after: ['100ms'] },
    async run({ n }, { start, attemptNumber }) {
      const eve = charge.with({ customer: 'eve' }, { name: 'eve' })
      const inner = all([add.with({ a: attemptNumber, b: 1 }), ping.with(), eve], { tolerate: 1 })
      await start(inner.next(list.with(undefined, { name: 'list' })))
      const x = add.with({ a: 50, b: n * attemptNumber }, { name: 'x' })
      const y = add.with({ a: 8, b: 0 }, { name: 'y' })
      await start(all([x, y, minus.with(undefined, { after: ['x', 'y'] })])).catch(() => {})
      if (attemptNumber === 1) throw new Error('crash')
    },
  }),
  job('gather', {
    input: z.object({ key: z.string(), n: z.int() }),
    digest: { key: ({ key }) => key, wait: '1h', max: 3 },
    runDigest: (events) => events.map(({ n }) => n),
  }),
  add,
  job('later', {
    input: z.object({ at: z.date() }),
    output: z.object({ at: z.date() }),
    run: ({ at }) => ({ at: new Date(at.getTime() + 3_600_000) }),
  }),
  job('repeat', { input: z.object({ count: z.int() }), run: ({ count }) => 'x'.repeat(count) }),
  ping,
  charge,
  job('report', {
    input: z.object({ millis: z.int() }),
    async run({ millis }, { log, progress, signal }) {
      log.info('read', { rows: 3 })
      log.warning('odd')
      progress({ done: 1, total: 2, message: 'half' })
      await sleep(millis, undefined, { signal })
      log.info('done')
    },
  }),
  job('double', {
    input: z.object({ n: z.int() }),
    batch: { size: 3, wait: '2s' },
    runBatch: (items) =>
      items.map(({ input: { n } }) =>
        n < 0 ? new NonRetryableError('negative') : { value: 2 * n, size: items.length },
      ),
  }),
]
export const app = application({ name: 'conformance-typescript', jobs })

export interface JobCommand {
  readonly op: keyof typeof operations
  readonly job: string
  readonly input: unknown
  readonly inputs: unknown[]
  readonly taskId: string
  readonly ifExists?: 'keep' | 'replace'
  readonly inMs?: number
  readonly labels?: Record<string, string>
  readonly timeoutMs?: number
  readonly tolerate?: number
  readonly breaks?: boolean
  readonly lines: number
  readonly scheduleId: string
  readonly cron: string
  readonly timeZone?: string
  readonly immediately?: boolean
  readonly startTime?: string
  readonly reason?: string
  readonly until?: string
  readonly catchUp?: boolean
}

type Named = Job<string, unknown>

const operations = {
  async enqueue(named: Named, { input, taskId: id, ifExists, inMs, labels }: JobCommand) {
    return { taskId: (await named.enqueue(input, { id, ifExists, in: inMs, labels })).id }
  },
  async enqueueMany(named: Named, { inputs }: JobCommand) {
    return { taskIds: (await named.enqueueMany(inputs)).map(({ id }) => id) }
  },
  async group(named: Named, { inputs, taskId: id, tolerate, timeoutMs, breaks }: JobCommand) {
    function* members() {
      for (const input of inputs) yield named.with(input)
      if (breaks) throw new Error('broken')
    }
    const group = all(members(), { tolerate, timeout: timeoutMs }).next(list.with())
    const handle = await group.enqueue({ id, ifExists: 'keep' })
    let listed = 0
    for await (const _ of handle.children()) listed += 1
    return { total: (await handle.progress())?.totalCount, listed }
  },
  async result(named: Named, { taskId, timeoutMs }: JobCommand) {
    return { value: await named.handle(taskId).result({ timeout: timeoutMs }) }
  },
  async cancel(named: Named, { taskId }: JobCommand) {
    return { cancelled: await named.handle(taskId).cancel() }
  },
  async progress(named: Named, { taskId }: JobCommand) {
    return { ...(await named.handle(taskId).reportedProgress()) }
  },
  async watch(named: Named, command: JobCommand) {
    const lines: JobUpdate['lines'][number][] = []
    let last: JobUpdate | undefined
    for await (last of named.handle(command.taskId).watch()) {
      lines.push(...last.lines)
      if (last.progress !== undefined && lines.length >= command.lines) break
    }
    const said = lines.map(({ level, message }) => ({ level, message }))
    return { state: last?.state, progress: last?.progress, lines: said }
  },
  async schedule(named: Named, { scheduleId, cron, timeZone, immediately, input }: JobCommand) {
    await named.schedule(scheduleId, { cron, timeZone, immediately }, input)
    return {}
  },
  async schedules(named: Named) {
    const scheduleIds: string[] = []
    for await (const one of named.schedules()) scheduleIds.push(one.scheduleId)
    return { scheduleIds }
  },
  async updateSchedule(named: Named, { scheduleId, input, timeZone, startTime }: JobCommand) {
    await named.updateSchedule(scheduleId, { input, timeZone, startTime })
    return {}
  },
  async pauseSchedule(named: Named, { scheduleId, reason, until }: JobCommand) {
    await named.pauseSchedule(scheduleId, { reason, until })
    return {}
  },
  async resumeSchedule(named: Named, { scheduleId, catchUp }: JobCommand) {
    await named.resumeSchedule(scheduleId, { catchUp })
    return {}
  },
  async unschedule(named: Named, { scheduleId }: JobCommand) {
    await named.unschedule(scheduleId)
    return {}
  },
}

export function runJobCommand(command: JobCommand): Promise<object> {
  const named = [...jobs, hold].find(({ name }) => name === command.job) as unknown as Named
  return operations[command.op](named, command)
}
