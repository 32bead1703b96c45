// Prepares the decryption of files in the age format.

import { Decrypter } from 'age-encryption'

export function createDecrypter(identities: readonly string[]): Decrypter {
  const decrypter = new Decrypter()
  try {
    for (const identity of identities) decrypter.addIdentity(identity)
  } catch {
    // Replace the library's error, because its message contains the private key.
    throw new Error('a key in the identity file is mistyped')
  }
  return decrypter
}
