// A minimal XML reader for the S3 responses that backups need. It relies on the fact that their
// elements never contain an element of the same name, and that only the root has attributes.

const entities: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
}

/** Returns the raw content of every element with this name. */
export function findElements(xml: string, name: string): string[] {
  const [start, end] = [`<${name}>`, `</${name}>`]
  const found: string[] = []
  for (let at = xml.indexOf(start); at !== -1;) {
    const until = xml.indexOf(end, at)
    if (until === -1) break
    found.push(xml.slice(at + start.length, until))
    at = xml.indexOf(start, until)
  }
  return found
}

/** Returns the unescaped text of the first element with this name, or '' if there is none. */
export function readElementText(xml: string, name: string): string {
  const [raw = ''] = findElements(xml, name)
  return raw.replaceAll(/&(amp|lt|gt|quot|apos|#\d{1,7}|#x[\da-fA-F]{1,6});/g, decodeEntity)
}

function decodeEntity(whole: string, entity: string): string {
  if (!entity.startsWith('#')) return entities[entity] ?? whole
  const code = Number(entity.replace('#', '0'))
  return code <= 0x10ffff ? String.fromCodePoint(code) : whole
}

export function escapeXml(text: string): string {
  return text.replaceAll(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`)
}
