// Conformance cases for the steps of a job. A step's result names the attempt that has run it, so
// a repeated step changes the job's result.

import assert from 'node:assert/strict'
import type { SchedulerClient, TaskInput } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { waitMsMax } from './event-log.ts'
import type { Action } from './typescript-steps.ts'

interface StepCaseContext {
  readonly admin: SchedulerClient
  readonly unique: string
  /** The job that interprets the actions. Python has a blocking and an async one. */
  readonly handler: string
}

const run = (name: string, more: Partial<Action> = {}): Action => ({ do: 'run', name, ...more })
const sleep = (name: string, millis = 0): Action => ({ do: 'sleep', name, millis })
const wait = (name: string): Action => ({ do: 'wait', name })
const call = (name: string, ...inner: Action[]): Action => ({ do: 'call', name, inner })
const within = (kind: Action['do'], ...inner: Action[]): Action => ({ do: kind, inner })

async function start(
  scene: StepCaseContext,
  actions: Action[],
  more: TaskInput = {},
): Promise<void> {
  const { admin, unique: taskId, handler } = scene
  await admin.createTask({ taskId, worker: { handler }, payload: { actions }, ...more })
}

/** Waits for a job's end, and returns its result, or the type and message of its error. */
async function readEnd({ admin, unique }: StepCaseContext): Promise<string> {
  const { state, result, lastError } = await admin.waitTask(unique, { timeoutMs: waitMsMax })
  if (state === 'COMPLETED') return JSON.parse(Buffer.from(result?.data ?? []).toString()) as string
  return `${lastError?.errorType}: ${lastError?.message}`
}

async function play(scene: StepCaseContext, actions: Action[], more?: TaskInput): Promise<string> {
  await start(scene, actions, more)
  return await readEnd(scene)
}

async function awaitSignalWaits({ admin, unique }: StepCaseContext, count: number): Promise<void> {
  await eventually('it waits', async () => {
    const { snoozed, steps } = await admin.getTask(unique)
    return (snoozed === true && steps?.signalCount === count) || 'not yet'
  })
}

async function signal(scene: StepCaseContext, name: string, value: string): Promise<void> {
  const request = { namespace: scene.admin['namespace'], taskId: scene.unique, name }
  await scene.admin.call('SignalTask', { ...request, value: JSON.stringify(value) })
}

/** With this label, a job skips its actions `unless-old`, as code from before them would. */
async function deploy({ admin, unique }: StepCaseContext, code: 'old' | 'new'): Promise<void> {
  await admin.updateTask(unique, { labels: { code } })
}

const mistakes: Readonly<Record<string, readonly [Action[], RegExp, TaskInput?]>> = {
  unstorable: [
    [run('a', { how: 'unstorable' })],
    /a is invalid: it has run, but its result cannot/,
  ],
  large: [[run('a', { size: 150_000 }), run('b', { size: 150_000 })], /b is invalid: .*256 KiB/],
  nested: [[run('a', { how: 'nested' })], /inner is invalid: it is inside another step/],
  unnamed: [[run('a', { how: 'nested-unnamed' })], /inner is invalid: it is inside another step/],
  nameless: [[run('')], /its name must have 1 to 200 bytes/],
  twins: [[within('parallel', run('a'), run('a'))], /parallel steps need names of their own/],
  kind: [[within('first', run('a'), run('b', { fails: 1 })), sleep('a')], /with the kind run/],
  once: [[run('a')], /an at-most-once job has no steps/, { deliveryGuarantee: 'AT_MOST_ONCE' }],
  far: [[sleep('a', 400_000_000_000)], /must end within 10 years/],
}

export const stepCases: Readonly<Record<string, (scene: StepCaseContext) => Promise<void>>> = {
  async 'each step has its own attempts, key and log, and a repeated name is numbered'(scene) {
    const actions = [run('a'), run('a', { fails: 2 }), sleep('z'), run('b', { fails: 2 })]
    assert.equal(await play(scene, actions), 'a@1 a@3 slept b@5')
    const steps = await scene.admin.getTaskSteps(scene.unique)
    const facts = steps.map(
      ({ name, attemptCount, log }) => `${name} ${attemptCount} ${log.length}`,
    )
    assert.deepEqual(facts.toSorted(), ['a 1 1', 'a#2 3 3', 'b 3 3', 'z 0 0'])
    const keys = new Set(steps.flatMap(({ log }) => log.map(({ message }) => message)))
    assert.match([...keys].join(), /^[0-9a-f]{32},[0-9a-f]{32},[0-9a-f]{32}$/)
  },

  async 'the last attempt of one step is the first of the next'(scene) {
    const actions = [run('a', { how: 'last', fails: 2 }), run('b', { how: 'last' })]
    assert.equal(await play(scene, actions), 'true false')
  },

  async 'a step cannot start children'(scene) {
    assert.match(await play(scene, [run('a', { how: 'start' })]), /a step cannot start children/)
  },

  async 'a handler catches only the last failure of a step'(scene) {
    const doomed = [
      run('a', { fails: 9 }),
      run('b', { how: 'permanent' }),
      call('c', run('d', { fails: 9 })),
    ]
    const actions = [...doomed.map((one) => within('try', one)), run('e')]
    assert.equal(await play(scene, actions), 'caught:a caught:b caught:c e@4')
  },

  async 'a handler that swallows all errors skips neither a retry nor a sleep of a step'(scene) {
    const { admin, unique } = scene
    await start(scene, [
      within('swallow', run('a', { fails: 1 })),
      within('swallow', sleep('z', 3_600_000)),
      run('b'),
    ])
    await eventually('it sleeps', async () => (await admin.getTask(unique)).snoozed || 'not yet')
    assert.equal((await admin.getTask(unique)).steps?.totalCount, 2)
    await admin.runTask(unique)
    assert.equal(await readEnd(scene), 'a@2 slept b@2')
  },

  async 'a step enqueues its job once'(scene) {
    const result = await play(scene, [{ do: 'enqueue', name: 'a', inner: [run('b')] }, sleep('z')])
    const [unique = ''] = result.split(' ')
    assert.equal(await readEnd({ ...scene, unique }), 'b@1')
    assert.equal((await scene.admin.getTask(unique)).parent, undefined)
  },

  async 'a redrive continues at the step that ended the job, also inside a call'(scene) {
    const broken = run('c', { how: 'permanent' })
    // The second branch takes a step after the failure, which therefore is not the last one.
    const both = within('parallel', broken, within('try', run('d'), run('e')))
    const actions = [within('try', run('a', { how: 'permanent' })), call('b', run('f'), both)]
    assert.equal(
      await play(scene, actions),
      'StepFailed: the step b has failed: the step c has failed: no',
    )
    await scene.admin.call('RetryTask', {
      namespace: scene.admin['namespace'],
      taskId: scene.unique,
      // That step looks like a compensation.
      force: true,
    })
    assert.match(await readEnd(scene), /^caught:a f@1 c@2\|d@1 e@\d$/)
  },

  async 'each step has the whole timeout'(scene) {
    const actions = Array.from({ length: 12 }, () => run('a', { millis: 800 }))
    assert.match(await play(scene, actions, { attemptTimeoutMs: 8_000 }), /a@1$/)
  },

  async 'the list of steps names the one that has timed out'(scene) {
    // The step must be reported before the timeout, and listed between the timeout and its end.
    const limits = { attemptTimeoutMs: 8_000, retry: { maxAttempts: 1 } }
    await start(scene, [run('a'), run('b', { millis: 16_000 })], limits)
    await eventually('the step is listed', async () => {
      const steps = await scene.admin.getTaskSteps(scene.unique)
      const states = steps.map(({ name, state }) => `${name} ${state}`).join(', ')
      return states === 'a COMPLETED, b TIMED_OUT' || states
    })
  },

  async 'code that does not know a stored wait begins no step, and gives its job back'(scene) {
    const { admin, unique } = scene
    const pay = within('swallow', within('parallel', run('pay'), sleep('z')))
    await start(scene, [run('a'), within('unless-old', wait('approval')), pay])
    await awaitSignalWaits(scene, 1)
    await deploy(scene, 'old')
    await signal(scene, 'approval', 'no')
    await eventually('it is given back', async () => {
      const request = { namespace: admin['namespace'], taskId: unique }
      const text = JSON.stringify(await admin.call('ExplainTask', request))
      return (
        /begin the step (pay|z) without the job's wait for the signal approval/.test(text) || text
      )
    })
    assert.equal((await admin.getTask(unique)).steps?.totalCount, 2)
    await deploy(scene, 'new')
    assert.equal(await readEnd(scene), 'a@1 no pay@1|slept')
  },

  async 'steps go past the stored waits that their job exempts'(scene) {
    const waits = within('parallel', wait('removed'), wait('round-1'))
    await start(scene, [within('unless-old', waits), run('a')])
    await awaitSignalWaits(scene, 2)
    await deploy(scene, 'old')
    await signal(scene, 'removed', 'yes')
    assert.equal(await readEnd(scene), 'skipped a@1')
  },

  async 'a new step waits for the branches that have yet to reach their stored waits'(scene) {
    const names = Array.from({ length: 25 }, (_, at) => `w${at}`)
    const branches = names.map((name) => within('try', wait(name), run(`after-${name}`)))
    const slow = within('try', run('b'), { do: 'dawdle', millis: 100, inner: [wait('slow')] })
    await start(scene, [within('parallel', within('parallel', ...branches), slow)])
    await awaitSignalWaits(scene, names.length + 1)
    // The job gets all these signals in one pass, so each branch has a new step to take.
    await scene.admin.queues.pause('default')
    try {
      await Promise.all([...names, 'slow'].map((name) => signal(scene, name, 'yes')))
    } finally {
      await scene.admin.queues.resume('default')
    }
    const results = names.map((name) => `yes after-${name}@1`)
    assert.equal(await readEnd(scene), `${results.join('|')}|b@1 yes`)
  },

  async 'a mistake with steps cannot be caught, and is not retried'(scene) {
    for (const [name, [actions, message, more]] of Object.entries(mistakes)) {
      const own = { ...scene, unique: `${scene.unique}-${name}` }
      const end = await play(own, [within('swallow', ...actions)], more)
      assert.match(end, /^InvalidStep: /, name)
      assert.match(end, message)
      assert.equal((await scene.admin.getTask(own.unique)).attemptCount, name === 'kind' ? 2 : 1)
    }
  },
}
