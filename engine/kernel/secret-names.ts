// Tells by its name whether a header or a query parameter holds a secret. Exports and callbacks hide
// only those, because their readers need the other values. Viewers get none (redaction.ts).

const secretPart =
  /authorization|cookie|token|secret|pass(?:word|wd|phrase|code)|(?:api|access|private)[-_.]?key/i
/** These short words also occur inside harmless ones, such as `keyword`, `design` and `author`. */
const secretWord = /(?:key|sig|code)s?(?![a-z])|signature|(?<![a-z])(?:auth|jwt|pwd|sign)(?![a-z])/

export function isSecretName(name: string): boolean {
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '-')
  return secretPart.test(name) || [name, words].some((one) => secretWord.test(one.toLowerCase()))
}

export function hideSecretParameters(url: string, placeholder: string): string {
  return mapParameters(url, ({ name, value }) =>
    value !== '' && isSecretName(name) ? placeholder : value,
  )
}

/** Keys and codes that are shorter than this are taken for data, as in `zip_code=10115`. */
const secretCodeLengthMin = 16

/**
 * Hides the secrets in a URL that a worker or a callback's receiver gets. Unlike an export's, these
 * values cannot be put back, so a short key or code stays.
 */
export function hideSecretsFromReceiver(url: string): string {
  return mapParameters(url, ({ name, value }) => {
    const isShort = value.length < secretCodeLengthMin
    const stem = name.replace(/(?:key|code)s?$/i, '')
    const isData = isShort && !secretPart.test(name) && !isSecretName(stem)
    return value === '' || isData || !isSecretName(name) ? value : '(hidden)'
  })
}

export interface Parameter {
  readonly name: string
  readonly value: string
  /** The number of earlier parameters with the same name. */
  readonly repetition: number
}

/** Maps the values in a URL's query. It keeps every other character, since a URL may be signed. */
export function mapParameters(url: string, change: (parameter: Parameter) => string): string {
  const names: string[] = []
  const [, start, query = '', fragment] = /^([^?#]*\?)([^#]*)(.*)$/s.exec(url) ?? []
  if (start === undefined) return url
  const changed = query.replaceAll(
    /(?<=^|&)([^&=]*)=([^&]*)/g,
    (_, name: string, value: string) => {
      const repetition = names.filter((earlier) => earlier === name).length
      names.push(name)
      return `${name}=${change({ name, value, repetition })}`
    },
  )
  return `${start}${changed}${fragment}`
}

export function findParameter(url: string, wanted: Omit<Parameter, 'value'>): string | undefined {
  let found: string | undefined
  mapParameters(url, ({ name, value, repetition }) => {
    if (name === wanted.name && repetition === wanted.repetition) found = value
    return value
  })
  return found
}
