// A failure means that each short job in a process costs a commit of its own, or that a long job
// holds back the outcomes of others.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Convoy, convoyWaitMsMax } from './convoy.ts'

function createConvoy(size: number) {
  const convoy = new Convoy()
  for (let count = 0; count < size; count += 1) convoy.join()
  const reported: string[] = []
  const end = async (name: string): Promise<string[]> => {
    void convoy.arrive().then(() => reported.push(name))
    await setImmediate()
    return [...reported]
  }
  return { end }
}

test('outcomes are reported as soon as the last member has ended', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  assert.deepEqual(await createConvoy(1).end('alone'), ['alone'])
  const { end } = createConvoy(2)
  assert.deepEqual(await end('a'), [])
  assert.deepEqual(await end('b'), ['a', 'b'])
})

test('a long job delays the others once, and briefly', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const { end } = createConvoy(3)
  assert.deepEqual(await end('a'), [])
  t.mock.timers.tick(convoyWaitMsMax)
  assert.deepEqual(await end('b'), ['a', 'b'])
})
