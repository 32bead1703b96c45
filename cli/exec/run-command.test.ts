// Tests how a worker runs and stops external commands. A failure means that a stopped command
// overlaps its next attempt, or that a command that was not stopped dies with its worker.
// Run: slow

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { findInstalled } from '#test-tools'
import { runShellCommand, type ShellCommand } from './run-command.ts'

const commandOf = (text: string, directory = tmpdir()): ShellCommand => ({
  shell: '/bin/sh',
  text,
  directory,
  environment: { PATH: process.env['PATH'] },
  input: undefined,
})

/** An orphan that was killed stays a zombie where nothing reaps it. */
function isRunning(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

function lacking(...programs: readonly string[]): string | false {
  const missing = programs.find((name) => findInstalled(name) === undefined)
  return missing !== undefined && `needs ${missing}: not on PATH`
}

const skip = process.platform === 'linux' ? lacking('sh', 'sleep', 'timeout', 'setsid') : 'no /proc'
const withFileTools = { skip: lacking('sleep', 'head', 'mv', 'cat') }

for (const wrapper of ['timeout 600', 'setsid -w']) {
  test(`a stop reaches a program under "${wrapper}" (EXEC-2)`, { skip }, async (t) => {
    const stop = new AbortController()
    const command = commandOf(`${wrapper} sh -c 'echo $$; exec sleep 600'; echo ended`)
    const options = { input: '', signal: stop.signal, graceMs: 5_000, onOutput: () => stop.abort() }
    const pid = Number.parseInt((await runShellCommand(command, options)).output)
    t.after(() => isRunning(pid) && process.kill(pid))
    assert.ok(pid > 0)
    assert.equal(isRunning(pid), false)
  })
}

test('a command that prints outlives a worker that is killed', withFileTools, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'schedd-exec-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  const text =
    'trap "" PIPE; echo began; until [ -e go ]; do sleep 0.02; done; ' +
    'head -c 1000000 /dev/zero; echo $? > status; mv status ended'
  const script = `
    import { runShellCommand } from ${JSON.stringify(import.meta.resolve('./run-command.ts'))}
    const onOutput = () => process.kill(process.pid, 'SIGKILL')
    const options = { input: '', signal: new AbortController().signal, graceMs: 0, onOutput }
    await runShellCommand(${JSON.stringify(commandOf(text, home))}, options)`
  const worker = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: 'ignore' })
  assert.deepEqual(await once(worker, 'exit'), [null, 'SIGKILL'])
  const watcher = watch(home)
  t.after(() => watcher.close())
  writeFileSync(join(home, 'go'), '')
  while (!existsSync(join(home, 'ended'))) await once(watcher, 'change')
  assert.equal(readFileSync(join(home, 'ended'), 'utf8'), '0\n')
})

test('bash does not read the start-up file of the user', { skip: lacking('bash') }, async (t) => {
  const HOME = mkdtempSync(join(tmpdir(), 'schedd-home-'))
  t.after(() => rmSync(HOME, { recursive: true }))
  writeFileSync(join(HOME, '.bashrc'), 'echo start-up\n')
  const command = commandOf('echo command')
  const environment = { ...command.environment, HOME }
  const options = { input: '', signal: new AbortController().signal, graceMs: 5_000, onOutput() {} }
  const { output } = await runShellCommand({ ...command, shell: 'bash', environment }, options)
  assert.equal(output, 'command\n')
})
