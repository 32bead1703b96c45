// Tests the exit codes of schedctl. A failure means that a script that depends on them takes the
// wrong branch.
// Run: slow

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { describe, test } from 'node:test'
import { exitCodes } from './exit-codes.ts'
import type { FakeRefusal } from '#sdk/fake-node'
import { lines, setUpSchedctl, task } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()

const refusal = (refuse: string, grpc: FakeRefusal['grpc'], tryAgain = 'no'): FakeRefusal => ({
  refuse,
  grpc,
  tryAgain: tryAgain as FakeRefusal['tryAgain'],
  message: `the node says ${refuse}`,
})

/** Adds a retry delay of an hour, so that schedctl never retries, however slow the machine is. */
function later(one: FakeRefusal): FakeRefusal {
  return { ...one, details: [{ type: 'RetryInfo', retryDelayMs: 3_600_000 }] }
}

describe('exit codes', () => {
  const cases: [FakeRefusal, number][] = [
    [refusal('TASK_NOT_FOUND', 'NOT_FOUND'), exitCodes.notFound],
    [later(refusal('NO_LEADER', 'UNAVAILABLE', 'yes')), exitCodes.unavailable],
    [
      later(refusal('OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED', 'sameRequestId')),
      exitCodes.unknownOutcome,
    ],
  ]

  for (const [answer, code] of cases) {
    test(`${answer.refuse} is ${code}, in three lines`, async () => {
      // Scripts branch on the code; people read what, why and what to do.
      node.answers = { CancelTask: answer }
      const ran = await run(['task', 'cancel', 'a'])
      assert.equal(ran.code, code)
      assert.equal(ran.stdout, '')
      const [what, why, remedy, ...more] = lines(ran.stderr)
      assert.ok(what?.startsWith('error: ') && what.includes(answer.message), what)
      assert.ok(why?.startsWith('  why: ') && why.includes(answer.refuse), why)
      assert.ok(remedy?.startsWith('  try: '), remedy)
      assert.deepEqual(more, [])
    })
  }

  test('an unreachable cluster is 6, and names the endpoints that were tried', async () => {
    // The usual mistake is the wrong address.
    const nobody = ['-e', '127.0.0.1:1', '--timeout', '4s']
    const ran = await run(['task', 'cancel', 'a', ...nobody])
    assert.equal(ran.code, exitCodes.unavailable)
    assert.match(ran.stderr, /127\.0\.0\.1:1/)
  })

  test('a read that takes too long is 7', async () => {
    // A read changes nothing, so it must not get the exit code for an unknown outcome.
    node.answers = { GetTask: 'hang' }
    const ran = await run(['task', 'get', 'a', '--timeout', '2s'])
    assert.equal(ran.code, exitCodes.deadline)
  })

  test('an interrupted read is 130, an interrupted write is 8 and says how to go on', async () => {
    // The write may have been done; its request id is the only way to find out without harm.
    node.answers = { GetTask: 'hang', CancelTask: 'hang' }
    const read = await run(['task', 'get', 'a'], { whileRunning: interrupt })
    assert.equal(read.code, exitCodes.interrupted)
    const write = await run(['task', 'cancel', 'a'], { whileRunning: interrupt })
    assert.equal(write.code, exitCodes.unknownOutcome)
    const requestId = String(node.calls.at(-1)?.request['requestId'])
    assert.ok(write.stderr.includes(`--request-id ${requestId}`), write.stderr)
  })

  function interrupt(child: ChildProcess): void {
    void node.hangs().then(() => child.kill('SIGINT'))
  }
})

describe('wrong arguments', () => {
  const wrong: [string[], RegExp][] = [
    [['tsk'], /Did you mean task/],
    [['explain'], /try schedctl task explain, schedctl schedule explain/],
    [['dlq', 'retry'], /try schedctl dlq redrive/],
    [['dlq', 'purge', '--settled'], /--settled only narrows a selection, so add --all/],
    [['task', 'get'], /missing required argument 'id'/],
    [['task', 'get', 'a', '--outptu', 'json'], /unknown option '--outptu'/],
    [['task', 'list', '-o', 'xml'], /"xml" is none of table, wide, json/],
    [['task', 'list', '--state', 'done'], /"done" is not a valid value/],
    [['task', 'list', '--columns', 'nope'], /there is no column NOPE/],
    [['task', 'create'], /a task needs a target/],
    [['task', 'create', '--url', 'http://a', '--in', '5s', '--at', 'now'], /not both/],
    [['task', 'create', '--url', 'http://a', '--data', '@/nowhere'], /cannot be read/],
    [['task', 'create', '--url', 'http://a', '--label', 'x'], /"x" is not name=value/],
    [['task', 'create', '--url', 'http://a', '--label', 'x=1', '--label', 'x=2'], /given twice/],
    [['task', 'update', 't', '--header', 'X-A: 1', '--header', 'x-a: 2'], /x-a is given twice/],
    [['task', 'create', '--url', 'http://a', '--max-attempts', '0'], /use 1 for a single attempt/],
    [['target', 'limit', 'https://a', '--rate', '0'], /--rate: 0 is not a valid limit/],
    [['queue', 'key', 'limit', 'q', 'k', '--concurrency', '0'], /--concurrency: 0 is not/],
    [['queue', 'update', 'q', '--key-rate', '0'], /--key-rate: 0 is not.*--clear/s],
    [['schedule', 'update', 's', '--max-runs', '0'], /--max-runs: 0 is not/],
    [['task', 'policy', '--all', '--max-attempts', '0'], /--max-attempts: 0 is not/],
    [['task', 'cancel', '--all', '--max', '0'], /--max: 0 is not/],
    [['task', 'cancel', '--all', '--etag', 'e'], /--etag needs ids/],
    [['dlq', 'redrive', '--all', '--in', '1h'], /--in needs ids/],
    [['task', 'rerun', 'a', '--rate', '5'], /--rate needs a filter/],
    [['task', 'update', 'a'], /nothing to change/],
    [['task', 'get', 'a', '--context', 'nope'], /there is no context "nope"/],
  ]
  for (const [args, message] of wrong) {
    test(`schedctl ${args.join(' ')}`, async () => {
      // A usage error exits with 2 and a helpful message. It sends nothing and leaves stdout empty.
      node.answers = { ListTasks: { tasks: [task('a')] } }
      const ran = await run(args)
      assert.equal(ran.code, exitCodes.usage)
      assert.equal(ran.stdout, '')
      assert.match(ran.stderr, message)
      assert.ok(node.calls.every((call) => call.method === 'ListTasks'))
    })
  }

  test('help and version are no errors', async () => {
    // The help and the version are the first things that people and package managers request.
    const help = await run(['task', 'create', '--help'])
    assert.equal(help.code, exitCodes.ok)
    assert.match(help.stdout, /--at-most-once/)
    assert.match(
      (await run(['init', '--help'])).stdout,
      /^Usage: schedd init [^]*\n {2}schedd init/,
    )
    const version = await run(['--version'])
    assert.match(version.stdout, /^\d+\.\d+\.\d+\n$/)
    assert.equal(version.code, exitCodes.ok)
  })
})
