// Builds the schedctl commands that the dashboard shows next to its actions. Arguments are quoted
// so that a shell passes them on unchanged.

type OptionValue = string | number | boolean | undefined | readonly string[]

/**
 * Option values, keyed by the option's name in camel case or with dashes. An array repeats the
 * option.
 */
export type CommandOptions = Readonly<Record<string, OptionValue>>

/**
 * Builds a command line, as in `schedctl('task cancel', [id], { namespace })`. Options without a
 * value are omitted. The namespace `default` is written out, because the user's shell may be
 * configured for another namespace.
 */
export function schedctl(
  command: string,
  operands: readonly string[] = [],
  options: CommandOptions = {},
): string {
  const flags = Object.entries(options).flatMap(([name, value]) => optionWords(name, value))
  // After `--`, an id that begins with a dash is not taken for an option.
  const words = operands.some((operand) => operand.startsWith('-'))
    ? [...flags, '--', ...operands]
    : [...operands, ...flags]
  return ['schedctl', command, ...words.map(quoteForShell)].join(' ')
}

function optionWords(name: string, value: OptionValue): string[] {
  if (value === undefined || value === false || value === '') return []
  const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
  if (value === true) return [flag]
  return [value]
    .flat()
    .map(String)
    .flatMap((text) => (text.startsWith('-') ? [`${flag}=${text}`] : [flag, text]))
}

/** Characters that a terminal would act on, or that would hide what the command says. */
const invisible = /(?!\n)[\p{Cc}\p{Bidi_Control}]/gu

/**
 * Quotes one argument. The result works in any POSIX shell, unless the argument contains invisible
 * characters, whose escapes need bash or zsh.
 */
export function quoteForShell(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word
  if (word.search(invisible) === -1) return `'${word.replaceAll("'", String.raw`'\''`)}'`
  return `$'${word.replace(/['\\]/g, '\\$&').replace(invisible, hexBytes)}'`
}

function hexBytes(character: string): string {
  const bytes = [...new TextEncoder().encode(character)]
  return bytes.map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')
}
