// Reads the log lines that workers send. A faulty line is corrected, and never refused.

import { timestampMs } from '#engine/kernel/wire-time'
import { cutText, limits, logLevels, type LogLine } from '#machine'
import type { MessageOutputs } from '#proto'

export function parseLogLine(line: MessageOutputs['LogLine'], nowMs: number): LogLine {
  const atMs = timestampMs(line.time) ?? nowMs
  return {
    number: line.lineNumber,
    atMs: atMs > 0 && atMs < 2 * nowMs ? atMs : nowMs,
    level: logLevels.find((level) => line.level === `LOG_LEVEL_${level}`) ?? 'INFO',
    message: cutText(line.message, limits.logLineCharsMax).toWellFormed(),
  }
}
