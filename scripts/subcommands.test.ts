// Tests the npm scripts. A failure means that a page, a message or a workflow names a command that
// does not exist, or that a subcommand does not reach its program.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { readJson } from './package-files.ts'
import { root } from './steps.ts'
import { scripts } from './subcommands.ts'

const options = { cwd: root, encoding: 'utf8' } as const

const run = (...args: string[]) =>
  spawnSync(process.execPath, ['scripts/subcommands-main.ts', ...args], options)

test('the program of every subcommand exists', () => {
  for (const { subcommands, otherwise } of Object.values(scripts)) {
    for (const { args } of [...Object.values(subcommands), ...(otherwise ? [otherwise] : [])]) {
      assert.ok(existsSync(join(root, args[0] ?? '-')), args[0])
    }
  }
})

test('every npm script that the repository mentions exists', () => {
  const known = ['package.json', 'site/package.json'].flatMap((file) =>
    Object.keys((readJson(join(root, file)) as { readonly scripts: object }).scripts),
  )
  const searches = Object.keys(scripts['find-bugs']?.subcommands ?? {})
  const pattern = 'npm run [a-z][a-z:-]*( -- [a-z][a-z-]*)?'
  // The changelog also describes earlier releases.
  const mentions = execFileSync('git', ['grep', '-IoE', pattern, ':!CHANGELOG.md'], options)
  for (const mention of mentions.trim().split('\n')) {
    const [, script = '', name] = /npm run (\S+)(?: -- (\S+))?/.exec(mention) ?? []
    assert.ok(known.includes(script), mention)
    if (script === 'find-bugs' && name !== undefined) assert.ok(searches.includes(name), mention)
  }
})

test('a subcommand gets the remaining arguments, and decides the exit code', () => {
  const { status, stderr } = run('find-bugs', 'new-seeds', 'no-such-file')
  assert.match(stderr, /no randomized test file matches "no-such-file"/)
  assert.equal(status, 2)
})

test("other arguments go to the script's own program", () => {
  assert.match(run('release', '--wrong').stderr, /Unknown option '--wrong'.*--tag NAME/s)
})

test('an unknown name is refused with the list of names', () => {
  const { status, stderr } = run('find-bugs', 'constructor')
  assert.match(stderr, /^There is no "constructor"\.\nusage: npm run find-bugs .* chaos /s)
  assert.equal(status, 2)
})
