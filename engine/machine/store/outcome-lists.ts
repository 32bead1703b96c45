// The overlay for the lists of outcomes that schedules remember. A list has no timer and no index.
// It leaves memory with the flush that writes it, so an idle schedule's outcomes cost only disk.

import type { RecordReader } from '../machine.ts'
import type { OutcomeList } from '../records/outcome-records.ts'
import { type CleanBounds, Overlay } from './overlay.ts'

/** The heap of a decoded outcome. Its stored size is a fifth, but flushes have to bound memory. */
const outcomeBytes = 120
const listBytes = 100

export type OutcomeLists = Overlay<OutcomeList, undefined, undefined, 'outcomes'>

export function createOutcomeLists(reader: RecordReader, bounds: CleanBounds): OutcomeLists {
  return new Overlay<OutcomeList, undefined, undefined, 'outcomes'>(
    {
      type: 'outcomes',
      timerOf: () => undefined,
      partOf: () => undefined,
      bytesOf: ({ outcomes }) => listBytes + outcomes.length * outcomeBytes,
      readStored: (key) => reader.readOutcomeList(key),
      keep: () => false,
    },
    bounds,
  )
}
