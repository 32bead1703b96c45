// Turns schedctl's settings into a client's API key and TLS options. Commands such as `worker run`
// and `outbox relay` run for months, so they follow changes to the files that the settings name.

import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { SecurityOptions } from '#sdk'
import { systemClock } from '#base/clock'
import { decodeInput } from '../input/decode-input.ts'
import { readFileBytes } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'
import type { Settings, Sourced } from './settings.ts'

/** The key file is read at most this often, as the client does with the TLS files. */
const rereadMs = 1_000

/** Reads the API key and the TLS files. `--authority system` selects the system's CAs. */
export function readClientSecurity({ origins }: Settings): SecurityOptions {
  const apiKey = readApiKey(origins.apiKeyFile)
  const authority = readSource(origins.authority)
  const certificate = readSource(origins.certificate)
  const key = readSource(origins.certificateKey)
  if (origins.authority.value === '' && certificate === undefined) return { apiKey }
  const tls = {
    ...(authority?.path ? { authorityFile: authority.path } : { authority: authority?.text }),
    ...(certificate?.path
      ? { certificateFile: certificate.path }
      : { certificate: certificate?.text }),
    ...(key?.path ? { keyFile: key.path } : { key: key?.text }),
  }
  return { apiKey, tls }
}

interface Source {
  readonly text: string
  /** This is absent for a pipe, as in `--api-key-file <(…)`, which can be read only once. */
  readonly path?: string
}

function readSource({ value, origin }: Sourced): Source | undefined {
  if (value === '' || value === 'system') return undefined
  const text = readFileText(value, origin).trim()
  return statSync(value).isFile() ? { text, path: resolve(value) } : { text }
}

function readApiKey(file: Sourced): SecurityOptions['apiKey'] {
  const given = process.env['SCHEDCTL_API_KEY']
  const source = given ? { text: given } : readSource(file)
  if (source === undefined) return undefined
  // gRPC would refuse such a key too, but its error message would reveal the key.
  if (!isOneLine(source.text)) {
    throw new UsageError(
      'the API key has a line break or another character that no key has',
      `it comes from ${given ? 'SCHEDCTL_API_KEY' : file.value}`,
      'leave only the key there, on one line',
    )
  }
  return source.path === undefined ? source.text : followKeyFile(source.path, source.text)
}

/** Returns a function that gives the file's key, or the last one while the file has none. */
function followKeyFile(path: string, first: string): () => string {
  let [key, readMs] = [first, systemClock.monotonicMs()]
  return () => {
    if (systemClock.monotonicMs() - readMs < rereadMs) return key
    readMs = systemClock.monotonicMs()
    try {
      const text = readFileText(path, '--api-key-file').trim()
      if (text !== '' && isOneLine(text)) key = text
    } catch {
      // The file is being replaced. If the last key has been revoked, the node says so.
    }
    return key
  }
}

const readFileText = (path: string, option: string): string =>
  decodeInput(readFileBytes(path, option), `${option}: ${path}`)

const isOneLine = (key: string): boolean => !/[^ -~]/.test(key)
