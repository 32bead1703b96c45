// Masks the values of headers that look like credentials, so that they do not leak when a user
// shares their screen.

const secretName = /auth|token|key|secret|cookie|password|sig|code/i
const hidden = '•••'

type Headers = Readonly<Record<string, string | undefined>>

export function maskHeaders(headers: Headers): Headers {
  const all = Object.entries(headers)
  return Object.fromEntries(
    all.map(([name, value]) => [name, secretName.test(name) ? hidden : value]),
  )
}

/** Formats a message as JSON, with secret headers masked. */
export function formatMaskedJson(message: object): string {
  const replace = (name: string, value: unknown): unknown =>
    name === 'headers' && typeof value === 'object' ? maskHeaders(value as Headers) : value
  return JSON.stringify(message, replace, 2)
}

/** Matches one argument of a command, in any of the forms that `quoted` produces. */
const shellWord = /(?:\$'(?:[^'\\]|\\.)*'|'[^']*'|\\'|[^\s'])+/g

export function maskCommand(command: string): string {
  let before = ''
  return command.replaceAll(shellWord, (word) => {
    const name = before === '--header' ? /^\$?'?([^:=]*[:=] ?)/.exec(word)?.[1] : undefined
    before = word
    return name !== undefined && secretName.test(name) ? `'${name}${hidden}'` : word
  })
}
