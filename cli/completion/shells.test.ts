// Tests tab completion in real shells. A failure means that users get a wrong command line, or an
// error while they type.
// Run: slow

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { globSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { debianPackages, findInstalled, installed, orSkip } from '#test-tools'
import { compileCache } from '../testing/compile-cache.ts'
import { lines, type Ran, setUpSchedctl, task } from '../testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()
const bin = join(home, 'bin')
const main = join(import.meta.dirname, '../main.ts')
mkdirSync(bin)
// bin/schedctl is not used, because it needs other programs besides a shell.
const launcher = `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@"\n`
writeFileSync(join(bin, 'schedctl'), launcher, { mode: 0o755 })

function shell(name: string, args: readonly string[], input = '', env: object = {}): Promise<Ran> {
  const child = spawn(name, args, {
    env: {
      PATH: `${bin}:${process.env['PATH']}`,
      ...compileCache,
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

/**
 * Uses Ctrl-A to put `printf` in front of the line, so that its words are printed instead of run.
 */
const shown = (typed: string): string => `${typed}\u0001printf '<%s>' \necho\n`

async function bash(typed: readonly string[], env: object = {}): Promise<Ran> {
  const rc = join(home, 'bashrc')
  writeFileSync(rc, 'PS1=\nsource <(schedctl completion bash)\n')
  const args = ['--noprofile', '--rcfile', rc, '-i']
  return await shell('bash', args, typed.map(shown).join(''), env)
}

/**
 * Returns the environment for the installed shell, or else for Debian's package. Rejects with
 * MissingTool if neither is available.
 */
async function shellEnv(name: 'zsh' | 'fish'): Promise<object> {
  if (findInstalled(name) !== undefined) return {}
  const { root, env } = await debianPackages([name])
  if (name === 'zsh') {
    // By default, zsh looks for its modules and functions in the system's directories.
    const modules = globSync(`${root}/usr/lib/*/zsh/*`).join(' ')
    const functions = `${root}/usr/share/zsh/functions/**/*(/)`
    writeFileSync(join(home, '.zshenv'), `module_path=(${modules})\nfpath=(${functions})\n`)
  }
  return { ...env, PATH: `${bin}:${root}/usr/bin:${root}/bin:${process.env['PATH']}` }
}

test('bash completes commands, options, values, ids, contexts and files', async (t) => {
  if ((await orSkip(t, installed('bash'))) === undefined) return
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

test('bash shows no error if there is no cluster, or no schedctl any more', async (t) => {
  if ((await orSkip(t, installed('bash'))) === undefined) return
  const typed = 'schedctl task get \t'
  for (const env of [{ SCHEDCTL_ENDPOINTS: '127.0.0.1:1' }, { SCHEDCTL_ENDPOINTS: 'nonsense' }]) {
    const ran = await bash([typed], { ...env, SCHEDCTL_COMPLETION_TIMEOUT: '' })
    assert.deepEqual(lines(ran.stdout), ['<schedctl><task><get>'])
    assert.doesNotMatch(ran.stderr, /error|why:/)
  }
  const gone = await bash([`PATH=/nowhere\n${typed}`])
  assert.doesNotMatch(gone.stderr, /not found|No such file/)
})

test('zsh completes the same', async (t) => {
  const env = await orSkip(t, shellEnv('zsh'))
  if (env === undefined) return
  // Without a .zshrc, zsh starts its interactive setup.
  writeFileSync(join(home, '.zshrc'), 'PS1=\n')
  node.answers = { ListTasks: { tasks: [task('mail:1')] } }
  const typed = ['schedctl sched\tcrea\t--overl\tski\t', 'schedctl task get ma\t'].map(shown)
  // The line editor needs a terminal, which the zpty module provides.
  const script = `
    zmodload zsh/zpty
    zpty inner 'zsh -d -i'
    zpty -w inner 'autoload -Uz compinit; compinit -u -D; source <(schedctl completion zsh)'
    zpty -w inner 'echo load""ed'
    zpty -r inner before '*loaded*'
    zpty -n -w inner "$TYPED"$'echo do""ne\\n'
    zpty -r inner after '*done*'
    print -r -- "$after"`
  const ran = await shell('zsh', ['-d', '-c', script], '', { ...env, TYPED: typed.join('') })
  assert.match(ran.stdout, /^<schedctl><schedule><create><--overlap><skip>/m)
  assert.match(ran.stdout, /^<schedctl><task><get><mail:1>/m)
})

test('fish completes the same', async (t) => {
  const env = await orSkip(t, shellEnv('fish'))
  if (env === undefined) return
  node.answers = { ListTasks: { tasks: [task('mail:1')] } }
  const asked = ['schedule create --overlap sk', 'task list --state=failed,ret', 'task get ma']
  const script = [
    'schedctl completion fish | source',
    ...asked.map((line) => `complete -C 'schedctl ${line}'`),
  ]
  const ran = await shell('fish', ['-c', script.join('\n')], '', env)
  assert.deepEqual(lines(ran.stdout), ['skip', '--state=failed,retrying', 'mail:1\tpending'])
})
