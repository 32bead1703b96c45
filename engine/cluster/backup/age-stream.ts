// Encrypts and decrypts streams in the age format, in a thread: the cipher is plain JavaScript and
// would hold up the event loop (measured: 80 MiB per second of CPU).

import { extname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { Worker } from 'node:worker_threads'
import { defined } from '#base/assert'
import { readTextFile } from '#engine/kernel/text-file'
import type { AgeKeys } from './age-thread-main.ts'

/** A failure of the encryption or decryption itself, as opposed to an error of the input stream. */
export class AgeError extends Error {
  override readonly name = 'AgeError'
}

/** Encrypts to `recipients`, or decrypts with `identities`. The stream has backpressure. */
export async function* pipeThroughAge(
  keys: AgeKeys,
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  // Use this module's own extension, so that the path works in the source tree and in a build.
  const file = new URL(`./age-thread-main${extname(import.meta.url)}`, import.meta.url)
  const worker = new Worker(file, { workerData: keys, name: 'age', stdin: true, stdout: true })
  let failure: unknown
  worker.on('error', (error: Error) => (failure ??= new AgeError(error.message)))
  const exited = new Promise<number>((resolve) => worker.once('exit', resolve))
  const stdin = defined(worker.stdin ?? undefined, 'the thread has a stdin')
  const fed = pipeline(input, stdin).catch((error: unknown) => {
    failure ??= error
    return worker.terminate()
  })
  try {
    yield* worker.stdout
    // The thread's output also ends when it fails, so only its exit shows that the output is
    // complete.
    const code = await exited
    if (failure !== undefined) throw failure
    if (code !== 0) throw new AgeError(`the thread ended with code ${code}`)
  } finally {
    await worker.terminate()
    stdin.destroy()
    // Wait until the input is no longer read, because the caller may close its source next.
    await fed
  }
}

/** Reads the private keys from a file that age-keygen wrote, or from a recovery file's list. */
export function readIdentities(path: string): string[] {
  const keys = readTextFile(path).match(/(?<=^[\s-]*)AGE-SECRET-KEY-\S+/gm)
  if (keys !== null) return [...keys]
  const remedy = 'give the recovery file, or the file that age-keygen wrote'
  throw new Error(`${path} holds no AGE-SECRET-KEY line; ${remedy}`)
}
