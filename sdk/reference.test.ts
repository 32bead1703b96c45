// Tests the SDK's documentation against the code. A failure means that the SDK's reference page
// names a call or a default that the code does not have.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { SchedulerClient } from './index.ts'
import { resolveClientSettings } from './calls/options.ts'

const page = readFileSync(new URL('../docs/guides/node.md', import.meta.url), 'utf8')
const endpoints = ['127.0.0.1:9']

/** The cells of the table whose first column has this heading. */
function rowsOf(heading: string): string[][] {
  const table = page.split('\n\n').find((block) => block.startsWith(`| ${heading} |`))
  assert.ok(table !== undefined, heading)
  const rows = table.split('\n').slice(2)
  return rows.map((row) => row.slice(2).split(' | '))
}

const namesIn = (cell = ''): string[] =>
  [...cell.matchAll(/`(\w+)[^`]*`/g)].map(([, name = '']) => name)

test('every call on the page exists', () => {
  using client = new SchedulerClient({ endpoints })
  const assertHas = (owner: unknown, cell: string | undefined): void => {
    for (const name of namesIn(cell)) {
      assert.equal(typeof Reflect.get(owner as object, name), 'function', `${name} of ${cell}`)
    }
  }
  for (const [calls] of rowsOf('call of the client')) assertHas(client, calls)
  for (const [owners, calls] of rowsOf('client')) {
    for (const owner of namesIn(owners)) assertHas(Reflect.get(client, owner), calls)
  }
})

test('the numbers on the page are the defaults', () => {
  const { deadlineMs, attemptTimeoutMs, limits, retry } = resolveClientSettings({ endpoints })
  const under = (prefix: string, values: object) =>
    Object.entries(values).map(([name, value]) => [`\`${prefix}${name}\``, value as number])
  const documented = rowsOf('option')
    .filter(([, value = '']) => /^(\d|unlimited)/.test(value))
    .map(([name, value = '']) => [name, value.replace('unlimited', 'Infinity')])
    .map(([name, value = '']) => [name, Number(value.replaceAll(',', ''))])
  assert.deepEqual(documented, [
    ...under('', { deadlineMs, attemptTimeoutMs }),
    ...under('retry.', retry),
    ...under('batch.', limits),
  ])
})
