// Checks that each rule of .oxlintrc.json catches violations, and applies to the right folders.
// Each snippet is a separate file, and one run of oxlint checks them all.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'

/** `*` in the path becomes a number. Without a rule, the snippet is allowed. */
type Case = readonly [path: string, text: string, rule?: string]

const root = join(import.meta.dirname, '../..')
const calls = (count: number): string => 'f()\n'.repeat(count)
const nested = (depth: number): string => `${'if (a) {'.repeat(depth)}f()${'}'.repeat(depth)}`
const inputs = [
  'f(new Date(0))',
  'setTimeout(f, 1)',
  'f(globalThis.process)',
  'process.exit(1)',
  'console.log(1)',
  'f(crypto)',
  'f(new Intl.Collator())',
]

const cases: readonly Case[] = [
  ['engine/*.ts', calls(501), 'max-lines'],
  ['engine/*.ts', `${calls(500)}\n\n`],
  ['engine/*.ts', `export function g() {\n${calls(99)}}`, 'max-lines-per-function'],
  ['engine/*.ts', `export function g() {\n${calls(98)}}`],
  ['engine/*.test.ts', `describe(() => {\n${calls(249)}})`, 'max-lines-per-function'],
  ['engine/*.ts', nested(4), 'max-depth'],
  ['engine/*.ts', nested(3)],
  ['engine/*.test.ts', nested(5), 'max-depth'],
  ['engine/*.ts', 'f((a, b, c, d, e) => a + b + c + d + e)', 'max-params'],
  ['engine/taskTable*.ts', 'f()', 'filename-case'],
  ['engine/*.ts', 'export default function g() {}', 'no-default-export'],
  ['engine/*.ts', 'f() // later: TODO', 'no-warning-comments'],
  ['engine/*.ts', 'f(a as any)', 'no-explicit-any'],
  ['engine/*.ts', 'setInterval(f, 1)', 'no-restricted-globals'],
  ['raft/host/ticker.ts', 'setInterval(f, 1)'],
  ['engine/*.ts', 'f(performance.now())', 'no-restricted-properties'],
  ['engine/*.test.ts', 'f(process.hrtime.bigint())', 'no-restricted-properties'],
  ['sdk/*.ts', 'f(Date.now())', 'no-restricted-properties'],
  ['base/clock.ts', 'f(Date.now())'],
  ['bench/*.ts', 'f(performance.now())'],
  ['bench/*.ts', 'f(Math.random())', 'no-restricted-properties'],
  ['raft/core/*.ts', 'f(Math.random())', 'no-restricted-properties'],
  ['sdk/*.ts', 'f(Math.random())'],
  ['sdk/*.test.ts', "import fc from 'fast-check'\nf(fc)", 'no-restricted-imports'],
  ...inputs.flatMap((text): Case[] => [
    ['raft/core/*.ts', text, 'no-restricted-globals'],
    ['engine/machine/*.ts', text, 'no-restricted-globals'],
    ['engine/machine/*.test.ts', text],
    ['engine/*.ts', text],
  ]),
]

test('each rule refuses its snippet, and allows the one next to it', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-lint-'))
  t.after(() => rmSync(folder, { recursive: true }))
  copyFileSync(join(root, '.oxlintrc.json'), join(folder, '.oxlintrc.json'))
  const expected = cases.flatMap(([pattern, text, rule], at) => {
    const path = pattern.replace('*', String(at))
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
    return rule === undefined ? [] : [`${path} ${rule}`]
  })
  const oxlint = join(root, 'node_modules/oxlint/bin/oxlint')
  const options = { cwd: folder, encoding: 'utf8' } as const
  const { stdout } = spawnSync(process.execPath, [oxlint, '--format', 'unix'], options)
  const errors = stdout.matchAll(/^([^:\n]+):.*\[Error\/\w+\((.+)\)\]$/gm)
  const found = [...errors].map(([, path, rule]) => `${path} ${rule}`)
  assert.deepEqual(found.toSorted(), expected.toSorted())
})
