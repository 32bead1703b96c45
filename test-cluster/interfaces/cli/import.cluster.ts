// Tests imported files against a real node, with `worker exec` as a real process. A failure means
// that an import cannot be applied, or that a command does not run, cannot be stopped, or runs
// without being requested.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import test from 'node:test'
import type { Task } from '#sdk'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { importText, type SourceName } from '../../../cli/import/import-file.ts'
import { sampleOptions, samples } from '../../../cli/import/testing/samples.ts'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'

const main = join(import.meta.dirname, '../../../cli/main.ts')
const patiently = { timeoutMs: 120_000 }

test('imported schedules can be applied, and `worker exec` runs their commands', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1 } })
  const home = new Home(cluster.endpoints)
  t.after(() => home.remove())
  const ended = (taskId: string): Promise<Task> =>
    eventually(
      taskId,
      async () => {
        const task = await client.getTask(taskId)
        return /COMPLETED|FAILED|CANCELLED/.test(task.state) ? task : task.state
      },
      patiently,
    )
  const fixture = { client, home, ended }
  await t.test('every source applies, paused, and a second time changes nothing', () =>
    applyAll(fixture),
  )
  await t.test('a repository is searched for workflows with a schedule', () => importFolder(home))
  await t.test('a crontab line runs as under cron once it is resumed', () => runCrontab(fixture))
  await t.test("a container's line has the variables of its worker", () => runContainer(fixture))
  await t.test(
    'commands fail, time out, are cancelled, and finish before a stop (EXEC-1, EXEC-2)',
    () => runCommands(fixture),
  )
})

interface Fixture {
  readonly client: Awaited<ReturnType<typeof startFixture>>['client']
  readonly home: Home
  readonly ended: (taskId: string) => Promise<Task>
}

async function applyAll({ client, home }: Fixture): Promise<void> {
  const files = Object.entries(samples).map(([source, sample]) => {
    const options = { ...sampleOptions, toWorkers: true, credential: 'cloud' }
    return home.write(
      `${source}.yaml`,
      importText(source as SourceName, sample, options, Date.now()).text,
    )
  })
  await home.run(0, 'apply', '-f', ...files)
  await home.run(0, 'diff', '-f', ...files)
  const { count, pausedCount } = await client.call('CountSchedules', {})
  assert.deepEqual([Number(count), Number(pausedCount)], [21, 21])
}

async function importFolder(home: Home): Promise<void> {
  const root = dirname(home.write('README.md', ''))
  mkdirSync(join(root, '.github/workflows'), { recursive: true })
  home.write('.github/workflows/broken.yml', 'on:\n  schedule: [')
  home.write('.github/workflows/nightly.yaml', samples['github-actions'])
  home.write('.github/workflows/push.yml', 'on: push')
  const resources = await home.run(1, 'import', 'github-actions', root, '--repository', 'a/b')
  assert.deepEqual(resources.match(/(?<=scheduleId: |not imported: ).*/g), [
    'broken.yml',
    'a.b.nightly',
    'a.b.nightly-2',
  ])
}

async function runCrontab({ client, home, ended }: Fixture): Promise<void> {
  const lines = [
    'WORD = "two words"',
    '0 0 1 1 * echo "$WORD $SCHEDCTL_ENDPOINTS\\%"; cat%input',
    '@reboot true',
  ]
  const crontab = home.write('jobs.cron', lines.join('\n'))
  const resources = await home.run(1, 'import', 'crontab', crontab)
  // Only the time is changed, so that the test need not wait for a full minute.
  const file = home.write('jobs.yaml', resources.replace('0 0 1 1 *', '"* * * * * *"'))
  const scheduleId = /scheduleId: (\S+)/.exec(resources)?.[1] ?? ''
  await home.run(0, 'apply', '-f', file)
  chmodSync(crontab, 0o666)
  await home.run(2, 'worker', 'exec', '--crontab', crontab)
  chmodSync(crontab, 0o600)
  home.start('worker', 'exec', '--crontab', crontab)
  await client.call('ResumeSchedule', { scheduleId })
  const taskId = await eventually(
    'a run',
    async () => {
      const { tasks } = await client.call('ListOccurrences', {
        scheduleId,
        states: ['TASK_STATE_COMPLETED'],
      })
      return tasks[0] ?? 'none'
    },
    patiently,
  ).then((task) => task.taskId)
  const { result } = await ended(taskId)
  assert.deepEqual(JSON.parse(Buffer.from(result?.data ?? []).toString()), {
    exitCode: 0,
    output: 'two words %\ninput\n',
    outputBytes: 18,
  })
  // Applying the import again does not pause it again.
  await home.run(0, 'diff', '-f', file)
  await client.call('PauseSchedule', { scheduleId })
}

async function runContainer({ client, home, ended }: Fixture): Promise<void> {
  const line = '@daily printf "%s in %s" "$XDG_CONFIG_HOME" "$(ls *.box)"'
  const handler = /handler: (\S+)/.exec(importText('crontab', line, { isContainer: true }, 0).text)
  const flags = ['--crontab', home.write('jobs.box', line), '--container', '--queue', 'default']
  home.start('worker', 'exec', ...flags)
  await client.createTask({ taskId: 'boxed', worker: { handler: handler?.[1] ?? '' } })
  const { result } = await ended('boxed')
  const ran: unknown = JSON.parse(Buffer.from(result?.data ?? []).toString())
  assert.partialDeepStrictEqual(ran, { output: `${home.path} in jobs.box` })
}

async function runCommands({ client, home, ended }: Fixture): Promise<void> {
  const commands = [
    'fail=cat >&2; exit 3',
    // The child ignores SIGTERM and outlives its shell.
    'hang=echo began; sh -c \'trap "" TERM; echo $$ > $TASK_ID; exec sleep 600\' & wait',
    'finish=echo $$ > $TASK_ID; until [ -e go ]; do sleep 0.1; done',
  ]
  await client.call('CreateQueue', { queue: { queueId: 'brief', attemptTimeout: { seconds: 10 } } })
  const flags = [
    '--queue',
    'default',
    '--queue',
    'brief',
    ...commands.flatMap((one) => ['--command', one]),
  ]
  const worker = home.start('worker', 'exec', ...flags)
  const create = (taskId: string, handler: string, queue = 'default') =>
    client.createTask({
      taskId,
      queue,
      worker: { handler },
      payload: '$(touch injected)',
      retry: { maxAttempts: 1 },
      ...(queue === 'default' ? { attemptTimeoutMs: 600_000 } : {}),
    })
  await create('unlisted', 'touch')
  await create('failed', 'fail')
  await create('late', 'hang', 'brief')
  await create('cancelled', 'hang')
  await create('finished', 'finish')
  assert.equal((await ended('failed')).lastError?.message, 'exit code 3\n$(touch injected)')
  const cancelledPid = await home.pidIn('cancelled')
  await client.cancelTask('cancelled')
  const { kind, errorType, message = '' } = (await ended('late')).lastError ?? {}
  assert.deepEqual([kind, errorType], ['TIMEOUT', 'Timeout'])
  assert.match(message, /: stopped at the timeout of 10s\nbegan$/)
  for (const pid of [cancelledPid, await home.pidIn('late')]) {
    await eventually(`the end of ${pid}`, async () => !isRunning(pid) || 'running', patiently)
  }
  await home.pidIn('finished')
  const exited = once(worker, 'exit')
  let log = ''
  worker.stderr?.on('data', (chunk: Buffer) => (log += chunk.toString()))
  worker.kill('SIGHUP')
  await eventually('the hang-up', async () => log.includes('SIGHUP is ignored') || log, patiently)
  worker.kill('SIGTERM')
  worker.kill('SIGINT')
  await eventually('the stop', async () => log.includes('stopping') || log, patiently)
  home.write('go', '')
  assert.deepEqual(await exited, [0, null])
  assert.equal((await ended('finished')).state, 'COMPLETED')
  assert.equal((await client.getTask('unlisted')).state, 'READY')
  assert.ok(!existsSync(join(home.path, 'injected')))
}

/** An orphan that was killed stays a zombie where nothing reaps it. */
function isRunning(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

/** A directory in which schedctl runs. */
class Home {
  readonly path = mkdtempSync(join(tmpdir(), 'schedd-import-'))
  private readonly endpoints: readonly string[]
  private readonly children: ChildProcess[] = []

  constructor(endpoints: readonly string[]) {
    this.endpoints = endpoints
  }

  write(name: string, content: string): string {
    writeFileSync(join(this.path, name), content)
    return join(this.path, name)
  }

  start(...args: string[]) {
    const env = {
      PATH: process.env['PATH'],
      XDG_CONFIG_HOME: this.path,
      ...compileCache,
      SCHEDCTL_ENDPOINTS: this.endpoints.join(),
      SCHEDCTL_TIMEOUT: '60s',
    }
    const child = spawn(process.execPath, [main, ...args], { env, cwd: this.path })
    this.children.push(child)
    return child
  }

  async run(exitCode: number, ...args: string[]): Promise<string> {
    const child = this.start(...args)
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ])
    assert.equal(child.exitCode, exitCode, stdout + stderr)
    return stdout
  }

  pidIn(name: string): Promise<number> {
    const file = join(this.path, name)
    const read = async () => (existsSync(file) && Number(readFileSync(file, 'utf8'))) || 'no pid'
    return eventually(`the start of ${name}`, read, patiently)
  }

  remove(): void {
    // Repeat SIGTERM, because a second signal makes a worker kill its commands. SIGKILL would leave
    // them running.
    const signal = (): void => this.children.forEach((child) => child.kill('SIGTERM'))
    signal()
    setInterval(signal, 500).unref()
    rmSync(this.path, { recursive: true, force: true, maxRetries: 5 })
  }
}
