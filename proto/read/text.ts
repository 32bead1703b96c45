// Decodes text files. The encoding is never guessed, because any bytes are valid Latin-1.

import { readAs, type Reading, unreadable } from './reading.ts'

const utf8 = new TextDecoder('utf-8', { fatal: true })

/** Decodes UTF-8, or UTF-16 if a byte-order mark says so. The mark is removed. */
export function readText(bytes: Uint8Array): Reading<string> {
  const [first, second] = bytes
  const isBigEndian = first === 0xfe && second === 0xff
  if (isBigEndian || (first === 0xff && second === 0xfe)) {
    return decodeStrictly(bytes, isBigEndian ? 'utf-16be' : 'utf-16le', 'UTF-16')
  }
  return decodeStrictly(bytes, 'utf-8', 'UTF-8')
}

function decodeStrictly(bytes: Uint8Array, encoding: string, name: string): Reading<string> {
  try {
    const decoder = encoding === 'utf-8' ? utf8 : new TextDecoder(encoding, { fatal: true })
    return readAs(decoder.decode(bytes))
  } catch {
    const at = name === 'UTF-8' ? findInvalidByte(bytes) : undefined
    const where =
      at === undefined ? '' : `: byte ${at + 1} (line ${findLineNumber(bytes, at)}) is not`
    return unreadable(
      `it is not ${name}${where}`,
      'save it as UTF-8, or convert it: iconv -f latin1 -t utf-8',
    )
  }
}

/** The length of the longest valid UTF-8 prefix. */
function findInvalidByte(bytes: Uint8Array): number {
  let [good, bad] = [0, bytes.length]
  while (bad - good > 1) {
    const middle = (good + bad) >> 1
    if (isUtf8Start(bytes.subarray(0, middle))) good = middle
    else bad = middle
  }
  return good
}

/** Returns whether the bytes are valid UTF-8, allowing an incomplete last character. */
function isUtf8Start(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true })
    return true
  } catch {
    return false
  }
}

function findLineNumber(bytes: Uint8Array, at: number): number {
  return bytes.subarray(0, at).filter((byte) => byte === 0x0a).length + 1
}

/** Decodes an iCalendar file. RFC 5545 may fold a line inside a character, so it unfolds first. */
export function readIcalText(bytes: Uint8Array): Reading<string> {
  // A zero byte indicates UTF-16, in which folding never splits a character.
  const read = readText(bytes.includes(0) ? bytes : unfoldLines(bytes))
  // An empty file would clear the calendar, and schedules would run on holidays.
  const isEmpty = read.ok && read.value.trim() === ''
  return isEmpty
    ? unreadable('it is empty', 'fetch the file again: its download may have failed')
    : read
}

function unfoldLines(bytes: Uint8Array): Uint8Array {
  const text = Buffer.from(bytes)
    .toString('latin1')
    .replaceAll(/\r?\n[ \t]/g, '')
  return Buffer.from(text, 'latin1')
}
