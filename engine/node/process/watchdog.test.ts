// Tests the watchdog in real processes. A failure means that a stuck node stays up, or that a node
// which is only slow or suspended gets killed.
// Run: slow

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'

/** Runs `code` in a process whose watchdog has sent its first ping. */
async function runWatched(t: TestContext, code: string) {
  const script = `
    const { startWatchdog } = require(${JSON.stringify(`${import.meta.dirname}/watchdog.ts`)})
    const alive = setInterval(() => {}, 1000)
    process.on('worker', (thread) => thread.once('message', async function culprit() {
      ${code}
      clearInterval(alive)
    }))
    startWatchdog({ stuckAfterMs: 200, node: 7 }, (error) => { throw error })`
  const child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  t.after(() => child.kill('SIGKILL'))
  const [output] = await Promise.all([text(child.stdout), once(child, 'exit')])
  return { output, ending: child.signalCode ?? child.exitCode }
}

for (const loop of ['for (;;) {}', 'for (;;) await Promise.resolve()']) {
  test(`a process that runs "${loop}" logs where, and ends`, async (t) => {
    const { output, ending } = await runWatched(t, loop)
    assert.match(output, /"node":7,"event":"stuck","stack":".*at culprit \(/)
    assert.equal(ending, 'SIGKILL')
  })
}

test('WATCHDOG-1: a blocking call, a suspension and long work in slices are tolerated', async (t) => {
  const code = `
    require('node:child_process')
      .execSync('sleep 0.5; kill -STOP $PPID; sleep 0.3; kill -CONT $PPID')
    for (let slice = 0; slice < 20; slice += 1) {
      for (const untilMs = performance.now() + 20; performance.now() < untilMs; );
      await new Promise(setImmediate)
    }`
  assert.deepEqual(await runWatched(t, code), { output: '', ending: 0 })
})
