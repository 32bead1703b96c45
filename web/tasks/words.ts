// Formats failure causes and server messages for display.

import { formatEnum } from '../format.ts'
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

/** Returns a short name for a failure's cause, such as `HTTP 500` or `Timeout`. */
export function causeText(kind: string | undefined, httpStatus = 0): string {
  return httpStatus > 0
    ? `HTTP ${httpStatus}`
    : (causes[formatEnum(kind, 'FAILURE_KIND')] ?? 'Error')
}

/** Turns a message from the server into a sentence, by capitalizing it and adding a full stop. */
export function sentence(text = ''): string {
  if (text === '') return ''
  return `${capitalized(text)}${/[.!?]$/.test(text) ? '' : '.'}`
}
