// Formats a stored task record for debugging. It lists each fixed-offset field of a packed record
// with its offset, followed by the remaining fields.

import { inspect } from 'node:util'
import { packedFormat, packedTask } from './packed-task.ts'
import { decodeTask } from './record-codec.ts'

export function formatStoredTask(stored: Uint8Array): string {
  const task = decodeTask(stored)
  if (stored[0] !== packedFormat) return `format 1, ${stored.length} bytes\n${formatValue(task)}`
  const { headOffsets, headBytes } = packedTask
  const view = new DataView(stored.buffer, stored.byteOffset, headBytes)
  const lines = Object.entries(headOffsets).map(([path, at], position, all) => {
    const size = (all[position + 1]?.[1] ?? headBytes) - at
    const value = size === 1 ? view.getUint8(at) : view.getFloat64(at, true)
    const name = path.replace(/^definition\.(retry\.)?/, '')
    return `${String(at).padStart(3)} ${name.padEnd(18)} ${value}`
  })
  const { key, requests, attempts, lease, origin, extra, definition } = task
  const { queue, spec, extra: definitionExtra } = definition
  const rest = { queue, spec, key, requests, attempts, lease, origin, extra, definitionExtra }
  for (const [name, value] of Object.entries(rest)) {
    if (value !== undefined) lines.push(`    ${name.padEnd(18)} ${formatValue(value)}`)
  }
  return lines.join('\n')
}

/** `inspect` escapes control characters, so a task's text cannot drive the terminal. */
function formatValue(value: unknown): string {
  return inspect(value, { depth: null, breakLength: Number.POSITIVE_INFINITY, compact: true })
}
