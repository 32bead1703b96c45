// Reads a NATS credentials file. The client library's own parser is not used, because the API has
// to check a file without loading the driver, and because it needs a final line break.

export interface NatsUser {
  /** This is absent if the file holds only an NKey. */
  readonly jwt: string | undefined
  readonly seed: string
}

/** Returns undefined if the file lacks a user's seed, or if its JWT is damaged. */
export function parseNatsCredentials(text: string): NatsUser | undefined {
  const lines = text.split('\n').map((line) => line.trim())
  const seed = lines.find((line) => /^SU[A-Z2-7]{56}$/.test(line))
  const jwt = lines.find((line) => /^ey[\w-]+\.[\w-]+\.[\w-]+$/.test(line))
  if (seed === undefined || (jwt === undefined && text.includes(' JWT-'))) return undefined
  return { jwt, seed }
}
