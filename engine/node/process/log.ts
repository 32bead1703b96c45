// A node's structured log, written as JSON lines to stdout. Its buffer is bounded, and writing
// never blocks the node (PITFALL-27). Node events have an `event` field, which tests and tools
// match instead of the text.

import { fstatSync } from 'node:fs'
import type { Writable } from 'node:stream'
import { type Logger, pino } from 'pino'
import type { NodeConfig } from '#engine/kernel/config'
import type { NodeEvent, OutageEvent } from './node-events.ts'
import { isJournal, markPriority } from './system-journal.ts'

/** The maximum number of bytes that are buffered for a slow reader. Further lines are dropped. */
export const logBufferBytesMax: number = 4 << 20

/** pino begins each line with this field. */
const levelField = /^\{"level":"(\w+)"/

export interface NodeLog {
  readonly logger: Logger
  /** The number of lines dropped since the process started. */
  readonly droppedLines: number
}

export function createNodeLog(config: NodeConfig, sink: LogSink = stdoutSink()): NodeLog {
  const logger = pino(
    {
      level: config.log.level,
      base: { node: config.node.id },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    sink,
  )
  sink.onResumed = (lines) => {
    logger.warn({ event: 'logDropped', lines }, `${lines} lines of the log were dropped`)
  }
  return {
    logger,
    get droppedLines(): number {
      return sink.droppedLines
    },
  }
}

/** Accepts lines without ever waiting for the reader. */
class LogSink {
  droppedLines = 0
  /** Called when a line is accepted after some were dropped. */
  onResumed: (droppedLines: number) => void = () => {}
  private unreportedLines = 0
  private readonly tryWrite: (line: string) => boolean

  constructor(tryWrite: (line: string) => boolean) {
    this.tryWrite = tryWrite
  }

  write(line: string): void {
    if (!this.tryWrite(line)) {
      this.droppedLines += 1
      this.unreportedLines += 1
      return
    }
    const lines = this.unreportedLines
    this.unreportedLines = 0
    if (lines > 0) this.onResumed(lines)
  }
}

/**
 * Creates the sink for a pipe or socket, which is written from the event loop. A thread-pool write
 * that blocks on the reader would keep the process from exiting, even after a disk failure.
 */
export function streamSink(stream: Writable, { marksPriorities = false } = {}): LogSink {
  const sink = new LogSink((line) => {
    if (stream.writableLength + line.length > logBufferBytesMax) return false
    stream.write(marksPriorities ? markPriority(line, levelField.exec(line)?.[1] ?? '') : line)
    return true
  })
  // A reader that has gone away must not crash the node. Only the log lines are lost.
  stream.on('error', () => {
    sink.droppedLines += 1
  })
  return sink
}

/**
 * Creates the sink for a file or terminal, which is written by the thread pool and has the same
 * buffer limit.
 */
function fileSink(): LogSink {
  const file = pino.destination({ dest: 1, sync: false, maxLength: logBufferBytesMax })
  let isTaken = true
  file.on('error', () => {})
  file.on('drop', () => {
    isTaken = false
  })
  return new LogSink((line) => {
    isTaken = true
    file.write(line)
    return isTaken
  })
}

/**
 * The sink is shared when a node restarts within the process, because each new sink would add
 * listeners to the stream.
 */
let stdoutOfProcess: LogSink | undefined

function stdoutSink(): LogSink {
  const stdout = fstatSync(1)
  stdoutOfProcess ??=
    stdout.isFIFO() || stdout.isSocket()
      ? streamSink(process.stdout, { marksPriorities: isJournal(1) })
      : fileSink()
  return stdoutOfProcess
}

export function logEvent(logger: Logger, event: NodeEvent): void {
  const { type, ...fields } = event
  switch (event.type) {
    case 'fatal': {
      const { error } = event
      const message = error instanceof Error ? error.message : String(error)
      const stack = error instanceof Error ? error.stack : undefined
      logger.fatal({ event: type, error: message, stack }, `the node stops: ${message}`)
      return
    }
    case 'warning':
      logger.warn({ event: type, ...event.fields }, event.message)
      return
    case 'restart':
      logger.warn({ event: type }, 'the node restarts to recover from a lost majority')
      return
    case 'removed':
      logger.warn({ event: type }, event.message)
      return
    case 'leader':
      logger.info(
        { event: type, ...fields },
        `shard ${event.group}: ${event.leading ? 'leads' : 'does not lead'}`,
      )
      return
    case 'stopping':
      logger.info(
        { event: type, ...fields },
        `the node waits up to ${event.stopTimeoutMs / 1_000} s for ${event.attempts} running ` +
          'attempts, and then stops',
      )
      return
    case 'members':
      logger.info({ event: type, ...fields }, `group ${event.group}: ${event.step}`)
      return
    case 'replica':
      logger.info({ event: type, group: event.group }, event.message)
      return
    case 'peerLost':
    case 'peerBack':
    case 'leadersLost':
    case 'leadersBack':
      // The end of an outage is also logged as a warning. Otherwise a log at that level would show
      // outages that never end.
      logger.warn({ event: type, ...fields }, describeOutage(event))
      return
    case 'backupCompleted':
    case 'recovered':
    case 'bootstrapped':
    case 'ready':
    case 'peerRestarted':
      logger.info({ event: type, ...fields }, type)
  }
}

function describeOutage(event: OutageEvent): string {
  switch (event.type) {
    case 'peerLost':
      return `node ${event.peer} at ${event.address} is lost: ${event.error}`
    case 'peerBack':
      return `node ${event.peer} is back after ${event.seconds} s`
    case 'leadersLost': {
      const shards = event.groups.filter((raftGroup) => raftGroup !== 0)
      const names = [
        ...(shards.length < event.groups.length ? ['the metadata group'] : []),
        ...(shards.length > 0 ? [`shard ${shards.join(', ')}`] : []),
      ]
      return `no leader with a majority is in reach for ${names.join(' and ')}`
    }
    case 'leadersBack':
      return `every shard has a leader again, after ${event.seconds} s`
  }
}
