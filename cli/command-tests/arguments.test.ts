// Every command that takes arguments, run once. If this breaks, a command loses an argument or
// takes it apart: `key delete abc` would revoke the keys a, b and c, and leave abc.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import type { Command } from 'commander'
import { compileCache } from '../testing/compile-cache.ts'
import { createProgram } from '../whole-program.ts'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()

/** The commands that use their arguments locally and do not send them to a node. */
const local: ReadonlySet<string> = new Set([
  ...['certificate node', 'certificate client', 'completion', '__complete'],
  ...['context use', 'context set', 'context delete', 'backup verify', 'backup restore'],
  ...['import crontab', 'import kubernetes', 'import eventbridge', 'import cloud-scheduler'],
  ...['import bullmq', 'import quartz', 'import celery', 'import vercel', 'import github-actions'],
  ...['join', 'restore', 'recovery-file'],
])

/** The options that a command needs before it sends a request. */
const needed: Readonly<Record<string, readonly string[]>> = {
  'task update': ['--priority', '3'],
  'group create': ['--worker', 'report'],
  'group add': ['--name', 'a', '--worker', 'charge'],
  'task reschedule': ['--in', '1m'],
  'schedule update': ['--every', '10m'],
  'schedule backfill': ['--from', '2027-01-01T00:00:00Z', '--until', '2027-02-01T00:00:00Z'],
  'queue update': ['--rate', '10'],
  'queue key limit': ['--rate', '10'],
  'calendar update': ['--description', 'new'],
  'connection create': ['--kind', 'redis', '--address', '127.0.0.1:1'],
  'connection update': ['--address', '127.0.0.1:1'],
  'channel create': ['--kind', 'email', '--relay', '127.0.0.1:1'],
  'target limit': ['--rate', '10'],
  'ns update': ['--paused'],
  'key update': ['--description', 'new'],
  'credential create': ['--bearer'],
  'credential update': ['--description', 'new'],
  'node update': ['--zone', 'a'],
  'shard move': ['--from', '1', '--to', '2'],
  'shard transfer-leader': ['--to', '2'],
  'shard add-replica': ['--on', '2'],
  'shard remove-replica': ['--from', '2'],
}
/** The methods that are called once for each argument, until a call fails. */
const oneByOne = [
  ...['CancelTask', 'RunTask', 'RerunTask', 'DeleteTask', 'RedriveDeadLetter', 'DeleteApiKey'],
  ...['PauseSchedule', 'ResumeSchedule', 'DeleteSchedule'],
]

interface Run {
  readonly path: string
  readonly values: readonly string[]
  readonly words: readonly string[]
}

function runsOf(command: Command, path: readonly string[], runs: Run[] = []): Run[] {
  const name = path.join(' ')
  if (command.registeredArguments.length > 0 && !local.has(name)) {
    const at = runs.length
    const isNumber = /^(?:node|shard|cluster) /.test(name)
    const values = command.registeredArguments.flatMap(({ variadic }, place) => {
      if (isNumber) return [`${100 + at}`]
      return variadic ? [`${at}x${place}`, `${at}y${place}`] : [`${at}x${place}`]
    })
    runs.push({ path: name, values, words: [...path, ...values, ...(needed[name] ?? [])] })
  }
  for (const part of command.commands) runsOf(part, [...path, part.name()], runs)
  return runs
}

/** Runs all commands in one thread, because a process for each would take a minute. */
async function runAll(runs: readonly Run[]): Promise<string> {
  const program = JSON.stringify(import.meta.resolve('../whole-program.ts'))
  const code = `
    import { workerData } from 'node:worker_threads'
    const { createProgram } = await import(${program})
    for (const words of workerData) {
      console.error('> ' + words.join(' '))
      await createProgram().parseAsync(words, { from: 'user' }).catch(() => {})
    }
    process.exit(0)`
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(code)}`), {
    workerData: runs.map(({ words }) => words),
    env: {
      ...compileCache,
      XDG_CONFIG_HOME: home,
      XDG_CACHE_HOME: home,
      SCHEDCTL_ENDPOINTS: node.address,
    },
    stdin: true,
    stdout: true,
    stderr: true,
  })
  worker.stdin?.end('0123456789abcdef0123456789abcdef')
  let told = ''
  worker.stderr.setEncoding('utf8').on('data', (text: string) => (told += text))
  await new Promise((resolve, reject) => worker.once('exit', resolve).once('error', reject))
  return told
}

test('each argument of each command reaches the node as it was typed', async () => {
  const runs = runsOf(createProgram(), [])
  node.answers = Object.fromEntries(oneByOne.map((method) => [method, {}]))
  const told = await runAll(runs)
  const asked = JSON.stringify(node.calls.map(({ request }) => request))
  const isLost = ({ values }: Run): boolean =>
    values.some((value) => !new RegExp(`[":]${value}["},]`).test(asked))
  const lost = runs.filter(isLost).map(({ path }) => path)
  assert.deepEqual(lost, [], told)
  assert.ok(runs.length >= 80, `only ${runs.length} commands take arguments`)
})

test('group commands accept an id as `group create -o name` prints it', async () => {
  node.answers = { AddChildren: { task: { taskId: 'billing' } } }
  await run(['group', 'seal', 'task/billing'])
  assert.partialDeepStrictEqual(node.calls.at(-1)?.request, { taskId: 'billing' })
})
