// The Tab key in real shells. If a test in here breaks, people get a wrong line, or an error in the
// middle of the one they are writing.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { lines, type Ran, schedctlOfFile, task } from '../testing/schedctl-process.ts'

const { home, node, run } = schedctlOfFile()
const bin = join(import.meta.dirname, '..', '..', 'bin')

function shell(name: string, args: readonly string[], input = '', env: object = {}): Promise<Ran> {
  const child = spawn(name, args, {
    env: {
      PATH: `${bin}:${process.env['PATH']}`,
      HOME: home,
      XDG_CONFIG_HOME: home,
      TERM: 'dumb',
      SCHEDCTL_ENDPOINTS: node.address,
      SCHEDCTL_COMPLETION_TIMEOUT: '30s',
      ...env,
    },
  })
  child.stdin.end(input)
  let stdout = ''
  let stderr = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (code) => resolve({ code, stdout, stderr }))
  })
}

/** Ctrl-A goes to the begin of the line: it is not run but shown, word by word. */
const shown = (typed: string): string => `${typed}\u0001printf '<%s>' \necho\n`

async function bash(typed: readonly string[], env: object = {}): Promise<Ran> {
  const rc = join(home, 'bashrc')
  writeFileSync(rc, 'PS1=\nsource <(schedctl completion bash)\n')
  const args = ['--noprofile', '--rcfile', rc, '-i']
  return await shell('bash', args, typed.map(shown).join(''), env)
}

const absent = (name: string): string | false =>
  spawnSync(name, ['--version']).error === undefined ? false : `${name} is not installed`

test('bash completes commands, options, values, ids, contexts and files', async () => {
  await run(['context', 'set', 'prod', '-e', '10.0.0.1:7400'])
  node.answers = { ListTasks: { tasks: [task('mail:1')] } }
  const ran = await bash([
    'schedctl sched\tcrea\t--overl\tski\t',
    'schedctl task list --state=failed,ret\t',
    'schedctl task get mail:\t',
    'schedctl context use pr\t',
    `schedctl apply -f ${home}/bashr\t`,
  ])
  assert.deepEqual(lines(ran.stdout), [
    '<schedctl><schedule><create><--overlap><skip>',
    '<schedctl><task><list><--state=failed,retrying>',
    '<schedctl><task><get><mail:1>',
    '<schedctl><context><use><prod>',
    `<schedctl><apply><-f><${home}/bashrc>`,
  ])
})

test('bash shows no error if there is no cluster, or no schedctl any more', async () => {
  const typed = 'schedctl task get \t'
  for (const env of [{ SCHEDCTL_ENDPOINTS: '127.0.0.1:1' }, { SCHEDCTL_ENDPOINTS: 'nonsense' }]) {
    const ran = await bash([typed], { ...env, SCHEDCTL_COMPLETION_TIMEOUT: '' })
    assert.deepEqual(lines(ran.stdout), ['<schedctl><task><get>'])
    assert.doesNotMatch(ran.stderr, /error|why:/)
  }
  const gone = await bash([`PATH=/nowhere\n${typed}`])
  assert.doesNotMatch(gone.stderr, /not found|No such file/)
})

test('zsh completes the same', { skip: absent('zsh') }, async () => {
  node.answers = { ListTasks: { tasks: [task('mail:1')] } }
  const typed = ['schedctl sched\tcrea\t--overl\tski\t', 'schedctl task get ma\t'].map(shown)
  // Its line editor wants a terminal, and it has one to give.
  const script = `
    zmodload zsh/zpty
    zpty inner 'PS1= zsh -f -i'
    zpty -w inner 'autoload -Uz compinit; compinit -u -D; source <(schedctl completion zsh)'
    zpty -w inner 'echo load""ed'
    zpty -r inner before '*loaded*'
    zpty -n -w inner "$TYPED"$'echo do""ne\\n'
    zpty -r inner after '*done*'
    print -r -- "$after"`
  const ran = await shell('zsh', ['-f', '-c', script], '', { TYPED: typed.join('') })
  assert.match(ran.stdout, /^<schedctl><schedule><create><--overlap><skip>/m)
  assert.match(ran.stdout, /^<schedctl><task><get><mail:1>/m)
})

test('fish completes the same', { skip: absent('fish') }, async () => {
  node.answers = { ListTasks: { tasks: [task('mail:1')] } }
  const asked = ['schedule create --overlap sk', 'task list --state=failed,ret', 'task get ma']
  const script = [
    'schedctl completion fish | source',
    ...asked.map((line) => `complete -C 'schedctl ${line}'`),
  ]
  const ran = await shell('fish', ['-c', script.join('\n')])
  assert.deepEqual(lines(ran.stdout), ['skip', '--state=failed,retrying', 'mail:1\tpending'])
})
