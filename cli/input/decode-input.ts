// Decodes the files that options name. It loads the decoder's library, so import it only inside a
// command, or `--help` and completion would pay for that too.

import { readText } from '#proto/text'
import { UsageError } from '../process/failure.ts'

export function decodeInput(bytes: Uint8Array, source: string): string {
  const text = readText(bytes)
  if (!text.ok) throw new UsageError(`${source} cannot be read`, text.wrong, text.howToFix)
  return text.value
}
