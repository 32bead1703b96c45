// Translates Quartz's time zones into IANA names. Quartz uses Java's zone ids, and Quartz.NET uses
// those of Windows.

import { refuse } from './draft.ts'

/** Returns the IANA name for a Java or Windows zone. Any other name is returned unchanged. */
export function toIanaZone(name: string, notes: string[]): string {
  const [, sign, hours, minutes = '00'] = /^GMT([+-])(\d\d?)(?::?(\d\d))?$/.exec(name) ?? []
  // Java's `GMT+08:00` is `Etc/GMT-8`: those names have the opposite sign.
  if (sign && minutes === '00') return `Etc/GMT${sign === '+' ? '-' : '+'}${Number(hours)}`
  if (sign) {
    const zone =
      offsetZones.get(`${sign}${Number(hours)}:${minutes}`) ??
      refuse(`no IANA zone has the offset ${name} all year`, 'give the trigger an IANA zone')
    notes.push(`Its zone ${name} became ${zone}, which has that offset all year.`)
    return zone
  }
  const java = javaZones.get(name)
  if (java !== undefined) notes.push(`Its zone ${name} became ${java}, as Java reads it.`)
  const windows = windowsZones.get(name.replace(' Standard Time', ''))
  if (windows === undefined || !/ Standard Time|\d/.test(name)) return java ?? name
  notes.push(`Its Windows zone "${name}" became ${windows}.`)
  return windows
}

const parseZoneTable = (text: string): ReadonlyMap<string, string> =>
  new Map(text.split(/[,\n]/).map((pair) => pair.trim().split('=') as [string, string]))

const offsetZones = parseZoneTable(`
  -9:30=Pacific/Marquesas, +3:30=Asia/Tehran, +4:30=Asia/Kabul, +5:30=Asia/Kolkata
  +5:45=Asia/Kathmandu, +6:30=Asia/Yangon, +8:45=Australia/Eucla, +9:30=Australia/Darwin`)

/**
 * Java's `ZoneId.SHORT_IDS`. Several are surprising: BST is Bangladesh, not British Summer Time.
 */
const javaZones = parseZoneTable(`
  ACT=Australia/Darwin, AET=Australia/Sydney, AGT=America/Argentina/Buenos_Aires, ART=Africa/Cairo
  AST=America/Anchorage, BET=America/Sao_Paulo, BST=Asia/Dhaka, CAT=Africa/Harare
  CNT=America/St_Johns, CST=America/Chicago, CTT=Asia/Shanghai, EAT=Africa/Addis_Ababa
  ECT=Europe/Paris, EST=America/Panama, HST=Pacific/Honolulu, IET=America/Indiana/Indianapolis
  IST=Asia/Kolkata, JST=Asia/Tokyo, MIT=Pacific/Apia, MST=America/Phoenix, NET=Asia/Yerevan
  NST=Pacific/Auckland, PLT=Asia/Karachi, PNT=America/Phoenix, PRT=America/Puerto_Rico
  PST=America/Los_Angeles, SST=Pacific/Guadalcanal, VST=Asia/Ho_Chi_Minh`)

/** The Windows zone names without " Standard Time", mapped to their defaults in Unicode's CLDR. */
const windowsZones = parseZoneTable(`
  Dateline=Etc/GMT+12, UTC-11=Etc/GMT+11, Aleutian=America/Adak, Hawaiian=Pacific/Honolulu
  Marquesas=Pacific/Marquesas, Alaskan=America/Anchorage, UTC-09=Etc/GMT+9
  Pacific (Mexico)=America/Tijuana, UTC-08=Etc/GMT+8, Pacific=America/Los_Angeles
  US Mountain=America/Phoenix, Mountain (Mexico)=America/Mazatlan, Mountain=America/Denver
  Yukon=America/Whitehorse, Central America=America/Guatemala, Central=America/Chicago
  Easter Island=Pacific/Easter, Central (Mexico)=America/Mexico_City
  Canada Central=America/Regina, SA Pacific=America/Bogota, Eastern (Mexico)=America/Cancun
  Eastern=America/New_York, Haiti=America/Port-au-Prince, Cuba=America/Havana
  US Eastern=America/Indiana/Indianapolis, Turks And Caicos=America/Grand_Turk
  Paraguay=America/Asuncion, Atlantic=America/Halifax, Venezuela=America/Caracas
  Central Brazilian=America/Cuiaba, SA Western=America/La_Paz, Pacific SA=America/Santiago
  Newfoundland=America/St_Johns, Tocantins=America/Araguaina, E. South America=America/Sao_Paulo
  SA Eastern=America/Cayenne, Argentina=America/Argentina/Buenos_Aires, Greenland=America/Nuuk
  Montevideo=America/Montevideo, Magallanes=America/Punta_Arenas, Saint Pierre=America/Miquelon
  Bahia=America/Bahia, UTC-02=Etc/GMT+2, Azores=Atlantic/Azores, Cape Verde=Atlantic/Cape_Verde
  GMT=Europe/London, Greenwich=Atlantic/Reykjavik, Sao Tome=Africa/Sao_Tome
  Morocco=Africa/Casablanca, W. Europe=Europe/Berlin, Central Europe=Europe/Budapest
  Romance=Europe/Paris, Central European=Europe/Warsaw, W. Central Africa=Africa/Lagos
  Jordan=Asia/Amman, GTB=Europe/Bucharest, Middle East=Asia/Beirut, Egypt=Africa/Cairo
  E. Europe=Europe/Chisinau, Syria=Asia/Damascus, West Bank=Asia/Hebron
  South Africa=Africa/Johannesburg, FLE=Europe/Kyiv, Israel=Asia/Jerusalem
  South Sudan=Africa/Juba, Kaliningrad=Europe/Kaliningrad, Sudan=Africa/Khartoum
  Libya=Africa/Tripoli, Namibia=Africa/Windhoek, Arabic=Asia/Baghdad, Turkey=Europe/Istanbul
  Arab=Asia/Riyadh, Belarus=Europe/Minsk, Russian=Europe/Moscow, E. Africa=Africa/Nairobi
  Iran=Asia/Tehran, Arabian=Asia/Dubai, Astrakhan=Europe/Astrakhan, Azerbaijan=Asia/Baku
  Russia Time Zone 3=Europe/Samara, Mauritius=Indian/Mauritius, Saratov=Europe/Saratov
  Georgian=Asia/Tbilisi, Volgograd=Europe/Volgograd, Caucasus=Asia/Yerevan
  Afghanistan=Asia/Kabul, West Asia=Asia/Tashkent, Ekaterinburg=Asia/Yekaterinburg
  Pakistan=Asia/Karachi, Qyzylorda=Asia/Qyzylorda, India=Asia/Kolkata, Sri Lanka=Asia/Colombo
  Nepal=Asia/Kathmandu, Central Asia=Asia/Bishkek, Bangladesh=Asia/Dhaka, Omsk=Asia/Omsk
  Myanmar=Asia/Yangon, SE Asia=Asia/Bangkok, Altai=Asia/Barnaul, W. Mongolia=Asia/Hovd
  North Asia=Asia/Krasnoyarsk, N. Central Asia=Asia/Novosibirsk, Tomsk=Asia/Tomsk
  China=Asia/Shanghai, North Asia East=Asia/Irkutsk, Singapore=Asia/Singapore
  W. Australia=Australia/Perth, Taipei=Asia/Taipei, Ulaanbaatar=Asia/Ulaanbaatar
  Aus Central W.=Australia/Eucla, Transbaikal=Asia/Chita, Tokyo=Asia/Tokyo
  North Korea=Asia/Pyongyang, Korea=Asia/Seoul, Yakutsk=Asia/Yakutsk
  Cen. Australia=Australia/Adelaide, AUS Central=Australia/Darwin
  E. Australia=Australia/Brisbane, AUS Eastern=Australia/Sydney
  West Pacific=Pacific/Port_Moresby, Tasmania=Australia/Hobart, Vladivostok=Asia/Vladivostok
  Lord Howe=Australia/Lord_Howe, Bougainville=Pacific/Bougainville
  Russia Time Zone 10=Asia/Srednekolymsk, Magadan=Asia/Magadan, Norfolk=Pacific/Norfolk
  Sakhalin=Asia/Sakhalin, Central Pacific=Pacific/Guadalcanal, Russia Time Zone 11=Asia/Kamchatka
  New Zealand=Pacific/Auckland, UTC+12=Etc/GMT-12, Fiji=Pacific/Fiji
  Chatham Islands=Pacific/Chatham, UTC+13=Etc/GMT-13, Tonga=Pacific/Tongatapu, Samoa=Pacific/Apia
  Line Islands=Pacific/Kiritimati`)
