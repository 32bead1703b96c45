// Turns a user's file into text, for the server, schedctl and the dashboard. A file is UTF-8, or
// UTF-16 if its byte-order mark says so. No other encoding is guessed, because any bytes are valid
// Latin-1, and a wrong guess would silently change names and payloads.
//
// index.ts does not export this module, so that the SDK does not depend on its package.

import {
  getBOMEncoding,
  isomorphicDecode,
  isomorphicEncode,
  TextDecoder,
} from '@exodus/bytes/encoding-lite.js'
import { readAs, type Reading, unreadable } from './reading.ts'

/** Thrown for bytes that are invalid in the file's encoding. */
export class InvalidTextError extends Error {
  override readonly name = 'InvalidTextError'
  readonly howToFix = 'save it as UTF-8, or convert it: iconv -f cp1252 -t utf-8'

  constructor() {
    super('it is not UTF-8, or UTF-16 with a byte-order mark')
  }
}

type Decode = (bytes: Uint8Array, options?: { readonly stream: boolean }) => string

/** `start` is the beginning of the file, with its byte-order mark. Decoding removes the mark. */
function createDecoder(start: Uint8Array, { fatal } = { fatal: true }): Decode {
  const decoder = new TextDecoder(getBOMEncoding(start) ?? 'utf-8', { fatal })
  return (bytes, options) => {
    try {
      return decoder.decode(bytes, options)
    } catch {
      throw new InvalidTextError()
    }
  }
}

export function readText(bytes: Uint8Array): Reading<string> {
  try {
    return readAs(createDecoder(bytes)(bytes))
  } catch (error) {
    const { message, howToFix } = error as InvalidTextError
    return unreadable(message, howToFix)
  }
}

/** What {@link readDamagedText} puts in the place of invalid bytes. */
export const replacementCharacter = '\uFFFD'

/**
 * Decodes a file in which invalid bytes may be harmless, such as a configuration with a Latin-1
 * comment. If the file is invalid, the caller must refuse each value with
 * {@link replacementCharacter}.
 */
export function readDamagedText(bytes: Uint8Array): string {
  return createDecoder(bytes, { fatal: false })(bytes)
}

const utf16MarkBytes = 2

/**
 * Decodes a file of any size. At a chunk with invalid bytes, it throws {@link InvalidTextError},
 * and yields nothing of that chunk.
 */
export async function* streamText(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  let decode: Decode | undefined
  // A pipe may deliver the first byte of the mark alone.
  let held: Uint8Array = new Uint8Array(0)
  for await (const chunk of chunks) {
    held = held.length === 0 ? chunk : Buffer.concat([held, chunk])
    if (decode === undefined && held.length < utf16MarkBytes) continue
    decode ??= createDecoder(held)
    yield decode(held, { stream: true })
    held = new Uint8Array(0)
  }
  yield (decode ?? createDecoder(held))(held)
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
  return isomorphicEncode(isomorphicDecode(bytes).replaceAll(/\r?\n[ \t]/g, ''))
}
