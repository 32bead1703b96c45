// Tests which threads get a lower priority. A failure means that calls are slow in a peak, because
// the main thread competes with V8's helpers, or has itself been given the low priority.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { nicenessSteps } from './thread-priority.ts'

const skip = process.platform !== 'linux' && 'only Linux has a priority for each thread'

test("V8's helpers get a lower priority, and the other threads keep theirs", { skip }, () => {
  const program = `
    import { readdirSync, readFileSync } from 'node:fs'
    import { getPriority } from 'node:os'
    import { lowerPriorityOfV8Helpers } from '${import.meta.resolve('./thread-priority.ts')}'
    const before = getPriority()
    lowerPriorityOfV8Helpers()
    lowerPriorityOfV8Helpers()
    const threads = readdirSync('/proc/self/task').map((id) => ({
      name: readFileSync('/proc/self/task/' + id + '/comm', 'latin1').trim(),
      niceness: getPriority(Number(id)),
    }))
    console.log(JSON.stringify({ before, threads }))`
  const output = execFileSync(process.execPath, ['--input-type=module', '-e', program])
  const { before, threads } = JSON.parse(String(output)) as {
    before: number
    threads: { name: string; niceness: number }[]
  }
  assert.ok(threads.some(({ name }) => name === 'V8Worker'))
  for (const { name, niceness } of threads) {
    const expected = name === 'V8Worker' ? Math.min(before + nicenessSteps, 19) : before
    assert.equal(niceness, expected, name)
  }
})
