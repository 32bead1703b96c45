// Parsers of user input, shared by CLI options, files, REST bodies and the SDK. They accept
// anything unambiguous, and refuse the rest with a reason and an example.

export { findClosestName, readChoice } from './choice.ts'
export { formatDuration, readDuration, spanToMs } from './duration.ts'
export { parseExactJson, stringifyExactJson } from './exact-json.ts'
export { readJson } from './json.ts'
export { type Bounds, readInteger, readNumber } from './number.ts'
export { type Reading, quoteInput } from './reading.ts'
export {
  findTemporalClass,
  isTemporalDuration,
  readTemporalDuration,
  readTemporalTime,
  type TemporalDuration,
  type TemporalTime,
} from './temporal.ts'
export { type Moment, readDate, readMoment, readTime, type TimeOptions } from './time.ts'
export { type DecimalMark, decimalMarks, spellOutNumber } from './written-number.ts'
export { type DateOrder, dateOrders, spellOutTime } from './written-time.ts'
export { checkZoneAbbreviation } from './zone-name.ts'
