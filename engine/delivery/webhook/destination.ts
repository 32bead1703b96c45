// A webhook's URL, taken apart once.
// Owns: what a URL may be, and a bounded memory of those seen.  Does not: judge names
// (connector.ts does, when their addresses are known).

export interface ClientCertificate {
  /** No other one has it. */
  readonly id: number
  readonly cert: string
  readonly key: string
  /** Whom to trust instead of the system's; '' : the system's. */
  readonly ca: string
}

export interface Destination {
  /** Scheme, host and port. */
  readonly origin: string
  /** In lower case. */
  readonly host: string
  /** `host:port`, as errors say it. */
  readonly place: string
  readonly path: string
  /** What the sender proves itself with when it connects; connections are apart by it. */
  readonly certificate?: ClientCertificate
  /** Why nothing can ever be sent there, or ''. */
  readonly refusal: string
}

const knownMax = 4_096

/** A webhook's URL is mostly one of a few: parsing it anew costs more than remembering it. */
export function createDestinations(): (url: string) => Destination {
  const known = new Map<string, Destination>()
  return (url) => {
    const seen = known.get(url)
    if (seen !== undefined) return seen
    if (known.size >= knownMax) known.clear()
    const destination = parseDestination(url)
    known.set(url, destination)
    return destination
  }
}

function parseDestination(text: string): Destination {
  const refuse = (refusal: string): Destination => ({
    origin: '',
    host: '',
    place: '',
    path: '',
    refusal,
  })
  const url = URL.parse(text)
  if (url === null) return refuse('the URL can not be parsed')
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    return refuse(`the URL begins with ${url.protocol}; webhooks are sent by http: or https:`)
  }
  if (url.username !== '' || url.password !== '') {
    return refuse('the URL has a user name or password in it; send a header instead')
  }
  const port = url.port === '' ? (url.protocol === 'https:' ? '443' : '80') : url.port
  const place = `${url.hostname}:${port}`
  const path = url.pathname + url.search
  return { origin: url.origin, host: url.hostname, place, path, refusal: '' }
}
