// Reads the iCalendar file that a user has chosen. The decoder is large and rarely needed, so this
// module is loaded on demand.

import { readIcalText } from '#proto/text'

export async function readCalendarFile(file: File): Promise<string> {
  const text = readIcalText(new Uint8Array(await file.arrayBuffer()))
  if (!text.ok) throw new Error(`${file.name} cannot be read: ${text.wrong}; ${text.howToFix}`)
  return text.value
}
