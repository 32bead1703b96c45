// A zip archive with Unix permissions. The same entries give the same bytes.

import { crc32, deflateRawSync } from 'node:zlib'
import { PackageFailure } from './package-files.ts'

export interface ZipEntry {
  readonly path: string
  readonly data: Uint8Array
  readonly isExecutable: boolean
}

/** More would need the format Zip64. */
const entriesMax = 0xffff
const [versionNeeded, madeOnUnix, namesInUtf8, deflated] = [20, 0x0314, 0x0800, 8]
/** 1980-01-01 00:00, the first time that the format has. */
const [time, date] = [0, 0x21]

export function zip(entries: readonly ZipEntry[], level: number): Buffer {
  if (entries.length > entriesMax) throw new PackageFailure(`a zip holds ${entriesMax} files`)
  const files: Buffer[] = []
  const directory: Buffer[] = []
  let offset = 0
  for (const { path, data, isExecutable } of entries) {
    const [name, packed] = [Buffer.from(path), deflateRawSync(data, { level })]
    const header = Buffer.concat([
      numbers(2, [versionNeeded, namesInUtf8, deflated, time, date]),
      numbers(4, [crc32(data), packed.length, data.length]),
      numbers(2, [name.length, 0]),
    ])
    const mode = isExecutable ? 0o100755 : 0o100644
    directory.push(numbers(4, [0x02014b50]), numbers(2, [madeOnUnix]), header)
    directory.push(numbers(2, [0, 0, 0]), numbers(4, [mode * 2 ** 16, offset]), name)
    files.push(numbers(4, [0x04034b50]), header, name, packed)
    offset += 4 + header.length + name.length + packed.length
  }
  const listing = Buffer.concat(directory)
  const end = [
    numbers(4, [0x06054b50]),
    numbers(2, [0, 0, entries.length, entries.length]),
    numbers(4, [listing.length, offset]),
    numbers(2, [0]),
  ]
  return Buffer.concat([...files, listing, ...end])
}

function numbers(width: 2 | 4, values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(width * values.length)
  for (const [at, value] of values.entries()) bytes.writeUIntLE(value, width * at, width)
  return bytes
}
