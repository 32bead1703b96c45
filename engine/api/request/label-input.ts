// Validation of labels (searchable) and metadata (not searchable): count, length and total size.
// The entries that a client adds and cannot leave out do not count, so that they never make a valid
// call invalid.

import { apiLimits, namePatterns } from '#proto'
import { type InputContext, tooMany } from './validate.ts'

type TextMap = Readonly<Record<string, string>> | undefined

const labelLimits = {
  name: 'labels',
  count: apiLimits.labelCountMax,
  key: apiLimits.labelKeyCharsMax,
  value: apiLimits.labelValueCharsMax,
  // An application gives these to its workers, queues and schedules.
  uncounted: ['application', 'declared', 'pools', 'revision', 'steps', 'version'].map(
    (name) => `schedd/${name}`,
  ),
}
const metadataLimits = {
  name: 'metadata',
  count: apiLimits.metadataCountMax,
  key: apiLimits.metadataKeyCharsMax,
  value: apiLimits.metadataValueCharsMax,
  uncounted: ['schedd/tracking-id'],
}

export function checkLabels(labels: TextMap, context: InputContext): void {
  checkMap(labels, context, labelLimits)
}

function checkMap(
  map: TextMap,
  { violations: v, path }: InputContext,
  limits: typeof labelLimits | typeof metadataLimits,
): void {
  if (map === undefined) return
  const keys = Object.keys(map)
  if (keys.length > limits.count) {
    const counted = keys.filter((key) => !limits.uncounted.includes(key))
    if (counted.length > limits.count)
      v.add(`${path}${limits.name}`, tooMany(counted, limits.count))
  }
  const fieldOf = (key: string): string => `${path}${limits.name}[${JSON.stringify(key)}]`
  for (const key of keys) {
    if (!namePatterns.labelKey.test(key)) {
      v.add(fieldOf(key), `the key must be 1 to ${limits.key} of [A-Za-z0-9_./-]`)
    }
    const value = map[key] ?? ''
    if (value.length > limits.value || !value.isWellFormed()) {
      v.add(fieldOf(key), `the value must have at most ${limits.value} characters`)
    }
  }
}

export function checkMetadata(metadata: TextMap, context: InputContext): void {
  checkMap(metadata, context, metadataLimits)
  const { violations: v, path } = context
  let bytes = 0
  for (const key in metadata) {
    if (metadataLimits.uncounted.includes(key)) continue
    bytes += Buffer.byteLength(key) + Buffer.byteLength(metadata[key] ?? '')
  }
  if (bytes <= apiLimits.metadataBytesMax) return
  v.add(
    `${path}metadata`,
    `has ${bytes} bytes in keys and values, at most ${apiLimits.metadataBytesMax} are allowed`,
  )
}
