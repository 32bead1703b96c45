// Reads the names of time zones. Intl accepts three-letter names because Java has them. They are not
// IANA names, and many do not mean what users expect: BST is Bangladesh, not British Summer Time.

import { findOffsets } from './wall-time.ts'

/** For each abbreviation, the zone that Intl uses, followed by others that people may mean. */
const abbreviations: Readonly<Record<string, string>> = {
  ACT: 'Australia/Darwin Australia/Sydney America/Rio_Branco',
  AET: 'Australia/Sydney Australia/Brisbane',
  AGT: 'America/Argentina/Buenos_Aires',
  ART: 'Africa/Cairo America/Argentina/Buenos_Aires',
  AST: 'America/Anchorage America/Halifax America/Puerto_Rico Asia/Riyadh',
  BET: 'America/Sao_Paulo',
  BST: 'Asia/Dhaka Europe/London',
  CAT: 'Africa/Maputo',
  CNT: 'America/St_Johns',
  CST: 'America/Chicago Asia/Shanghai America/Mexico_City',
  CTT: 'Asia/Shanghai',
  EAT: 'Africa/Nairobi',
  ECT: 'Europe/Paris America/Guayaquil',
  IET: 'America/Indiana/Indianapolis',
  IST: 'Asia/Kolkata Europe/Dublin Asia/Jerusalem',
  JST: 'Asia/Tokyo',
  MIT: 'Pacific/Apia Pacific/Marquesas',
  NET: 'Asia/Yerevan',
  NST: 'Pacific/Auckland America/St_Johns',
  PLT: 'Asia/Karachi',
  PNT: 'America/Phoenix',
  PRT: 'America/Puerto_Rico',
  PST: 'America/Los_Angeles Asia/Manila',
  SST: 'Pacific/Guadalcanal Asia/Singapore Pacific/Pago_Pago',
  VST: 'Asia/Ho_Chi_Minh',
}

/** Returns the problem and its fix if `name` is such an abbreviation, and otherwise undefined. */
export function checkZoneAbbreviation(
  name: string,
): { wrong: string; howToFix: string } | undefined {
  const zones = abbreviations[name.toUpperCase()]?.split(' ')
  if (zones === undefined) return undefined
  return {
    wrong: `"${name}" is no IANA name, and stands for ${zones[0]}`,
    howToFix: `write ${zones.map((zone) => `"${zone}"`).join(' or ')}`,
  }
}

const regions = 'Europe America Asia Africa Australia Pacific Atlantic Indian'.split(' ')
/** Ho Chi Minh and Port of Spain have three. */
const cityWordsMax = 3

/**
 * Splits off the zone at the end of a time: `Europe/Berlin`, `Berlin`, `in New York` or `UTC`. `EST`
 * is not read, because it is often said for New York's summer time, which is an hour earlier.
 */
export function splitZone(text: string): { rest: string; timeZone: string } | undefined {
  const words = text
    .trim()
    .replace(/\stime$/i, '')
    .split(/\s+/)
  for (let count = Math.min(cityWordsMax, words.length - 1); count > 0; count -= 1) {
    const timeZone = findZone(words.slice(-count).join('_'))
    const rest = words.slice(0, -count).join(' ')
    if (timeZone !== undefined) return { rest: rest.replace(/,$| in$/i, ''), timeZone }
  }
  return undefined
}

function findZone(name: string): string | undefined {
  if (/^(?:UTC|GMT|Z)$/i.test(name)) return 'UTC'
  if (!/^(?:[a-z]|[+-]\d\d:\d\d$)/i.test(name)) return undefined
  const candidates = /[/:]/.test(name) ? [name] : regions.map((region) => `${region}/${name}`)
  return candidates.find((candidate) => findOffsets(0, candidate) !== undefined)
}
