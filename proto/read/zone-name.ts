// Detects the three-letter zone names that Intl accepts because Java has them. They are not IANA
// names, and many do not mean what users expect: BST is Bangladesh, not British Summer Time.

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
