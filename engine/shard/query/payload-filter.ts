// Matches a task's payload against a text, or against the values of JSON fields.

export interface PayloadFilter {
  /** A text that the payload must contain, or '' for any payload. */
  readonly contains: string
  readonly fields: readonly { readonly path: string; readonly value: string }[]
}

const utf8 = new TextDecoder()
const jsonEscapes = /(?:\\u[0-9a-fA-F]{4}|\\["\\/bfnrt]){1,256}/g

export function matchesPayload({ contains, fields }: PayloadFilter, payload: Uint8Array): boolean {
  const text = utf8.decode(payload)
  // Encoders differ in what they escape. Python writes "Müller" as "M\u00fcller", and a user who
  // searches for the name cannot be expected to know that.
  const unescaped = text.replace(jsonEscapes, (run) => JSON.parse(`"${run}"`) as string)
  const hasText = (form: string): boolean => form.toLowerCase().includes(contains.toLowerCase())
  if (contains !== '' && !hasText(text) && !hasText(unescaped)) return false
  if (fields.length === 0) return true
  // Most payloads of a scan lack the value altogether, and need not be parsed.
  if (!fields.every(({ value }) => unescaped.includes(value))) return false
  const json = tryParse(text)
  return fields.every(({ path, value }) => {
    const found = findScalarsAt(json, path)
    if (found.some((one) => typeof one !== 'number' && String(one) === value)) return true
    // Two 64-bit customer ids may round to the same double, so a number's spelling decides. Parsing
    // with a reviver is slow, and is therefore done only to confirm a match.
    if (!found.includes(Number(value))) return false
    return findScalarsAt(tryParse(text, keepSpelling), path).includes(value)
  })
}

function keepSpelling(_key: string, value: unknown, context?: { source?: string }): unknown {
  return typeof value === 'number' ? context?.source : value
}

function tryParse(text: string, reviver?: typeof keepSpelling): unknown {
  try {
    return JSON.parse(text, reviver)
  } catch {
    return undefined
  }
}

/** Uses a list instead of recursion, because a payload may be nested deeper than the stack. */
function findScalarsAt(json: unknown, path: string): unknown[] {
  const found: unknown[] = []
  const places: [value: unknown, rest: string, isAnyElement?: true][] = [[json, `${path}.`]]
  for (const [value, rest, isAnyElement] of places) {
    if (Array.isArray(value)) {
      // A number selects an element, but may also be a key of the elements. It selects nothing in
      // their own arrays, or `rows.0` would match the first cell of every row.
      const step = isAnyElement ? undefined : /^\d+\./.exec(rest)?.[0]
      if (step !== undefined && Number(step) < value.length)
        places.push([value[Number(step)], rest.slice(step.length)])
      for (const element of value) places.push([element, rest, true])
    } else if (typeof value === 'object' && value !== null) {
      // Comparing each key with the path also finds keys that contain dots themselves.
      const onPath = Object.entries(value).filter(([key]) => rest.startsWith(`${key}.`))
      for (const [key, part] of onPath) places.push([part, rest.slice(key.length + 1)])
    } else if (rest === '') found.push(value)
  }
  return found
}
