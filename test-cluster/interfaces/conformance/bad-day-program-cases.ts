// Conformance cases for what a user's own program does to a client: callbacks that fail, a log that
// cannot be written, odd errors, two copies of the package, reloads, and unclosed clients. A
// failure means that such a program ends or strands its worker, loses an outcome, or leaks.

import assert from 'node:assert/strict'
import type { Task } from '#sdk'
import type { BadDayProgram, Language, ProgramCase } from './bad-day-program.ts'
import { rootKey } from './real-node.ts'

function assertCompletedAtOnce({ state, attemptCount, lastError }: Task): void {
  assert.deepEqual([state, attemptCount], ['COMPLETED', 1], lastError?.message)
}

/** Every callback of the program fails, each time that it is called (CLIENT-43). */
async function checkCallbacks(program: BadDayProgram): Promise<void> {
  const [warned, failed, wrapped] = await Promise.all([
    program.runJob('warn'),
    program.runJob('fail', '', 2),
    program.runJob('wrapped'),
  ])
  assertCompletedAtOnce(warned)
  // A broken `retryOn` neither forbids the retry nor takes the place of the job's error.
  assert.deepEqual([failed.attemptCount, failed.lastError?.message], [2, 'declined'])
  assert.match(wrapped.lastError?.message ?? '', /middleware is broken/)
  program.setKey('wrong'.repeat(10))
  program.cutConnections()
  for (const name of ['onWarning', 'onHandlerError', 'retryOn', 'log', 'onError']) {
    await program.says(`calling ${name}`)
  }
  program.setKey(rootKey)
  assertCompletedAtOnce(await program.runJob('succeed'))
  assert.equal(await program.stop(), 0)
}

/** The job `outlast` returns once the key function has failed, so its report finds no key. */
async function checkKeyFunction(program: BadDayProgram, key: string | undefined): Promise<void> {
  const breakKey = async (): Promise<void> => {
    await program.says('outlast begins')
    program.setKey(key)
    program.cutConnections()
    await program.says('outlast returns')
    await program.says('the key is unusable', program.count('the key is unusable') + 6)
    program.setKey(rootKey)
  }
  const [task] = await Promise.all([program.runJob('outlast'), breakKey()])
  assertCompletedAtOnce(task)
}

/** What the job `odd` throws for each kind of input, and what its record has to say (CLIENT-42). */
const oddMessages: Readonly<Record<Language, Readonly<Record<string, RegExp>>>> = {
  typescript: {
    aggregate: /^refused A; refused B$/,
    plainObject: /^duplicate key$/,
    objectWithoutMessage: /status: 503/,
    objectWithoutPrototype: /status: 503/,
    messageIsObject: /status: 503/,
    nameIsNumber: /^declined$/,
    throwingGetters: /^Error without a message$/,
    onlyCode: /^ECONNRESET$/,
    onlyCause: /^declined$/,
    otherRealm: /^declined$/,
    revokedProxy: /revoked/i,
    null: /^null$/,
    emptyText: /^''$/,
  },
  python: {
    group: /: refused A; refused B$/,
    broken_str: /^declined$/,
    broken_getattr: /^declined$/,
    frozen: /^declined$/,
    message_is_dict: /503/,
    empty: /^KeyError$/,
  },
  go: {
    joined: /^refused A\nrefused B$/,
    typedNil: /nil \*main\.apiError/,
    permanentTypedNil: /nil \*main\.apiError/,
    brokenMessage: /main\.unprintable has panicked/,
    brokenUnwrap: /^declined$/,
    empty: /without a message/,
    panicWithStruct: /^panic: \{Status:503\}$/,
    panicWithTypedNil: /^panic: .*nil \*main\.apiError/,
    panicWithUnprintable: /^panic: .*main\.unprintable/,
    panicWithNil: /nil/,
  },
}

/** The number of clients or loops that the program drops, and how many resources may be left. */
const droppedCount = 30
const leftMax = 5

/** The program collects its garbage again and again, and says each time what is still open. */
async function checkNothingLeaks(program: BadDayProgram): Promise<void> {
  await program.says(`dropped ${droppedCount}`)
  const readLeft = (line: string): number => Number(/^left (-?\d+)$/.exec(line)?.[1])
  const last = await program.lines.find('the last count', (line) => {
    return readLeft(line) <= leftMax || line === 'gave up'
  })
  assert.notEqual(last, 'gave up', program.lines.all.at(-2))
}

export const programCases: readonly ProgramCase[] = [
  { name: 'bad day: every callback throws', day: 'throwing', run: checkCallbacks },
  {
    name: 'bad day: every callback rejects, or is cancelled',
    day: 'rejecting',
    meaninglessIn: { go: 'A Go function can fail only by its result or by a panic.' },
    run: checkCallbacks,
  },
  {
    name: 'bad day: the key function throws while an outcome is due',
    day: 'ordinary',
    run: (program) => checkKeyFunction(program, undefined),
  },
  {
    name: 'bad day: the key function returns nonsense while an outcome is due',
    day: 'ordinary',
    run: (program) => checkKeyFunction(program, 'half\nwritten'),
  },
  {
    name: 'bad day: the log cannot be written',
    day: 'ordinary',
    async run(program) {
      assertCompletedAtOnce(await program.runJob('succeed'))
      program.closeOutput()
      // Node forgives the first failed write.
      const { attemptCount, lastError } = await program.runJob('fail', '', 3)
      assert.deepEqual([attemptCount, lastError?.message], [3, 'declined'])
      for (let i = 0; i < 3; i += 1) assertCompletedAtOnce(await program.runJob('succeed'))
    },
  },
  {
    name: 'bad day: the record of a job or a step says what was thrown, however odd',
    day: 'ordinary',
    async run(program) {
      const check = async ([kind, expected]: [string, RegExp]): Promise<void> => {
        const [plain, stepped] = await Promise.all([
          program.runJob('odd', kind),
          program.runJob('oddStep', kind),
        ])
        const [step] = await program.admin.getTaskSteps(stepped.taskId)
        for (const message of [plain.lastError?.message, step?.error]) {
          assert.match(message ?? '', expected, `${kind} is recorded as "${message}"`)
        }
      }
      await Promise.all(Object.entries(oddMessages[program.language]).map(check))
    },
  },
  {
    name: 'bad day: jobs, groups, chains and errors come from another copy of the package',
    day: 'copies',
    meaninglessIn: {
      python: 'An interpreter has one module of a name, and the package imports itself by name.',
      go: 'A program links one version of a module.',
    },
    async run(program) {
      const kinds = ['call', 'enqueue', 'start', 'nested', 'next', 'chain', 'dedupe']
      const check = async (kind: string): Promise<void> => {
        const { state, lastError } = await program.runJob('mix', kind)
        assert.equal(state, 'COMPLETED', `${kind}: ${lastError?.message}`)
      }
      await Promise.all(kinds.map(check))
      assert.equal((await program.runJob('mix', 'error', 2)).endReason, 'PERMANENT_ERROR')
    },
  },
  {
    name: 'bad day: a hot reload that leaves the old worker running is warned of',
    day: 'reload',
    meaninglessIn: { go: 'A Go program cannot load its code again.' },
    async run(program) {
      // The program starts one version twice, and replaces it properly, before it forgets to.
      await program.says('reloaded')
      const told = program.lines.all.filter((line) => /^reloading|take jobs in turn/.test(line))
      assert.match(told.join('\n'), /^reloading without a stop\n.*job succeed .*in turn.*$/)
    },
  },
  {
    name: 'bad day: clients that are never closed leak nothing',
    day: 'clients',
    run: checkNothingLeaks,
  },
  {
    name: 'bad day: event loops that are never closed leak nothing',
    day: 'loops',
    meaninglessIn: {
      typescript: 'A thread has one event loop, which lasts as long as the thread.',
      go: 'Go has no event loops.',
    },
    run: checkNothingLeaks,
  },
]
