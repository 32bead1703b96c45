// Tests logging to a reader that stops reading. A failure means that the node blocks, runs out of
// memory, or drops lines without reporting it (PITFALL-27).

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { Writable } from 'node:stream'
import { test } from 'node:test'
import { parseConfig } from '#engine/kernel/config'
import { createNodeLog, logBufferBytesMax, logEvent, type NodeLog, streamSink } from './log.ts'

const address = (port: number): string => `127.0.0.1:${port}`
const config = parseConfig(
  {
    node: { id: 1, dataDirectory: '/nowhere' },
    cluster: {
      name: 'log',
      nodes: [{ id: 1, client: address(1), peer: address(2), admin: address(3) }],
      replicationFactor: 1,
    },
  },
  'test',
)

/** A pipe that accepts nothing until the test releases it. */
class HeldPipe extends Writable {
  readonly lines: { readonly event?: string; readonly at?: number; readonly lines?: number }[] = []
  isHeld = true
  #waiting: (() => void) | undefined

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    const take = (): void => {
      this.lines.push(JSON.parse(chunk.toString()) as (typeof this.lines)[number])
      done()
    }
    if (this.isHeld) this.#waiting = take
    else take()
  }

  letGo(): void {
    this.isHeld = false
    this.#waiting?.()
  }
}

function start(): { readonly pipe: HeldPipe; readonly log: NodeLog } {
  const pipe = new HeldPipe()
  return { pipe, log: createNodeLog(config, streamSink(pipe)) }
}

const text = 'x'.repeat(100_000)
/** Enough lines to fill the buffer twice. */
const lineCount = Math.ceil((2 * logBufferBytesMax) / text.length)

test('unread lines beyond the bound are dropped, counted and reported later', async () => {
  const { pipe, log } = start()
  for (let at = 0; at < lineCount; at += 1) log.logger.info({ at }, text)
  assert.ok(pipe.writableLength <= logBufferBytesMax, 'bounded')
  assert.ok(log.droppedLines > lineCount / 3, `dropped ${log.droppedLines}`)
  pipe.letGo()
  if (pipe.writableLength > 0) await new Promise((resolve) => pipe.once('drain', resolve))
  log.logger.info({ at: lineCount }, 'after')
  log.logger.info({ at: lineCount + 1 }, 'and on')
  await new Promise((resolve) => setImmediate(resolve))
  const taken = lineCount - log.droppedLines
  const told = pipe.lines.filter(({ event }) => event === 'logDropped')
  assert.deepEqual(
    told.map(({ lines }) => lines),
    [log.droppedLines],
  )
  assert.deepEqual(
    pipe.lines.flatMap(({ at }) => (at === undefined ? [] : [at])),
    [...Array.from({ length: taken }, (_, at) => at), lineCount, lineCount + 1],
    'the oldest are kept, in their order',
  )
})

test('if the reader of the log is gone, lines are dropped and the node keeps running', () => {
  const { pipe, log } = start()
  pipe.emit('error', new Error('EPIPE'))
  assert.equal(log.droppedLines, 1)
})

test("a line about a peer's restart still names the node that wrote it", () => {
  const { pipe, log } = start()
  pipe.letGo()
  logEvent(log.logger, { type: 'peerRestarted', peer: 2 })
  assert.partialDeepStrictEqual(pipe.lines, [{ node: 1, peer: 2 }])
})

test('lines get their priority only if stdout is the journal', {
  skip: process.platform !== 'linux',
}, () => {
  const program = `
    const { createNodeLog } = await import('${import.meta.resolve('./log.ts')}')
    const { logger } = createNodeLog({ log: { level: 'info' }, node: { id: 1 } })
    for (const level of ['info', 'warn', 'error', 'fatal']) logger[level]('two\\nlines')`
  const env = { PATH: '/usr/bin:/bin' }
  const readStarts = (redirection: string): string[] => {
    const script = `export JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/1); "$@" ${redirection}`
    const command = ['-c', script, 'sh', process.execPath, '--input-type=module', '-e', program]
    const lines = execFileSync('/bin/sh', command, { env, encoding: 'utf8' }).trim().split('\n')
    return lines.map((line) => line.slice(0, line.indexOf('{')))
  }
  assert.deepEqual(readStarts(''), ['', '<4>', '<3>', '<2>'])
  assert.deepEqual(readStarts('| cat'), ['', '', '', ''])
})
