// Failures in plain words. Pure.

import { word } from '../format.ts'
import { capitalized } from '../wording.ts'

const causes: Readonly<Record<string, string>> = {
  timeout: 'Timeout',
  connect: 'Connection failed',
  dns: 'Unknown host name',
  tls: 'TLS error',
  blocked: 'Address not allowed',
  broker: 'Broker error',
  worker: 'Worker error',
  'lease lost': 'Outcome lost',
  configuration: 'Invalid request',
  'target disabled': 'URL disabled',
  dependency: 'Awaited tasks failed or late',
}

/** Such as `HTTP 500` or `Timeout`. */
export function causeText(kind: string | undefined, httpStatus = 0): string {
  return httpStatus > 0 ? `HTTP ${httpStatus}` : (causes[word(kind, 'FAILURE_KIND')] ?? 'Error')
}

/** The cluster's messages begin in lower case and have no full stop. */
export function sentence(text = ''): string {
  if (text === '') return ''
  return `${capitalized(text)}${/[.!?]$/.test(text) ? '' : '.'}`
}
