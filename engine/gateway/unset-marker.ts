// Removes the argument `$schedd:unset` from a payload for workers that do not understand it. The
// Python client appends it to list the defaults that it has filled in, and its own workers need it
// to see those fields as unset. Any other worker with a strict schema would refuse the whole job.

import { applicationLabel } from '#engine/catalog/job-record'
import { detectLanguage } from '#engine/catalog/seen-forms'
import { chainedContentType } from '#engine/kernel/input-form'
import type { WorkerIdentity } from '#engine/api/workers/worker-versions'

const marker = '"$schedd:unset":'

export function readsUnsetMarker({ clientVersion = '', labels }: WorkerIdentity): boolean {
  const language = detectLanguage(clientVersion)
  // A proxy may have replaced the `User-Agent` of a Python application.
  if (language === '') return applicationLabel in labels
  return language === 'python' && !/\/0\.[0-7]\./.test(clientVersion)
}

/** Cuts the marker out without parsing the rest, so that numbers keep all their digits. */
export function removeUnsetMarker(payload: Uint8Array, contentType: string): Uint8Array {
  const isStep = contentType === chainedContentType
  if (!isStep && contentType !== 'application/json') return payload
  // The marker is the last argument. A step of a chain has its arguments one level further down.
  const closing = isStep ? '}}' : '}'
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length)
  const until = bytes.length - closing.length
  if (bytes.toString('latin1', until - 2) !== `]]${closing}`) return payload
  const from = bytes.lastIndexOf(`,${marker}`)
  if (from < 0) return payload
  try {
    JSON.parse(bytes.toString('utf8', from + 1 + marker.length, until))
  } catch {
    // More than one value follows, so this key belongs to the user's data.
    return payload
  }
  return Buffer.concat([bytes.subarray(0, from), bytes.subarray(until)])
}
