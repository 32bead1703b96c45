// Entry point of the thread that encrypts or decrypts one file, from its stdin to its stdout.

import { once } from 'node:events'
import { workerData } from 'node:worker_threads'
import { Encrypter } from 'age-encryption'
import { createDecrypter } from './age-decrypter.ts'

export type AgeKeys =
  { readonly recipients: readonly string[] } | { readonly identities: readonly string[] }

function transform(keys: AgeKeys, input: ReadableStream<Uint8Array>) {
  if ('recipients' in keys) {
    const encrypter = new Encrypter()
    for (const recipient of keys.recipients) encrypter.addRecipient(recipient)
    return encrypter.encrypt(input)
  }
  return createDecrypter(keys.identities).decrypt(input)
}

const input = ReadableStream.from<Uint8Array>(process.stdin)
for await (const chunk of await transform(workerData as AgeKeys, input)) {
  if (!process.stdout.write(chunk)) await once(process.stdout, 'drain')
}
