// Marks lines with their priority for systemd's journal, so that `journalctl -p warning` finds
// them. The journal removes the mark. Any other reader would choke on it, so it is added only if
// the stream really is the journal.

import { fstatSync } from 'node:fs'

/** The priorities of syslog(3). A line without a mark counts as information. */
const priorities: Readonly<Record<string, number>> = { warn: 4, error: 3, fatal: 2 }

/**
 * systemd names the journal's socket in JOURNAL_STREAM. The variable alone proves nothing, because
 * it is inherited by a program whose output a script has redirected.
 */
export function isJournal(descriptor: number): boolean {
  const named = process.env['JOURNAL_STREAM']
  if (named === undefined) return false
  const { dev, ino } = fstatSync(descriptor, { bigint: true })
  return named === `${dev}:${ino}`
}

/** Marks each line of the text with the priority of a log level. */
export function markPriority(text: string, level: string): string {
  const priority = priorities[level]
  return priority === undefined ? text : text.replace(/(^|\n)(?=[^\n])/g, `$1<${priority}>`)
}
