// Backups in an S3 bucket. Files of any size pass through one buffer: they are written by multipart
// upload and read in ranges.

import {
  type BackupStore,
  type Chunks,
  MissingFileError,
  pathOf,
  type StoredFile,
} from './backup-store.ts'
import { answerBytesMax, type S3Client, S3Error } from './s3-client.ts'
import { elementsOf, escapeXml, textOf } from './s3-xml.ts'

/** Of each piece of an upload but the last: some servers want them equal. */
export const uploadPieceBytes: number = 16 << 20
/** S3's own limit, which makes 156 GiB the largest shard. */
const uploadPiecesMax = 10_000
/** Pages of one listing, each of up to 1,000 names. */
const listingPagesMax = 1_000

export class S3Store implements BackupStore {
  readonly location: string
  private readonly prefix: string
  private readonly client: S3Client

  constructor(location: string, prefix: string, client: S3Client) {
    this.location = location
    this.prefix = prefix
    this.client = client
  }

  /** A bucket has no folders to make. */
  async prepare(): Promise<void> {}

  async write(backupId: string, name: string, chunks: Chunks): Promise<void> {
    const key = this.keyOf(backupId, name)
    let uploadId: string | undefined
    const tags: string[] = []
    let bytes = 0
    try {
      for await (const { body, isLast } of piecesOf(chunks)) {
        if (isLast && uploadId === undefined) {
          await this.client.send({ method: 'PUT', key, body, isCreation: true })
          return
        }
        if (tags.length === uploadPiecesMax) throw new Error(`${key} is too large for one upload`)
        uploadId ??= await this.beginUpload(key)
        const query = { partNumber: String(tags.length + 1), uploadId }
        const { headers } = await this.client.send({ method: 'PUT', key, query, body })
        tags.push(String(headers['etag']))
        bytes += body.length
      }
      await this.completeUpload(key, uploadId ?? '', tags).catch(async (error: unknown) => {
        // The answer to an earlier try was lost, if the object is there.
        ignoring('NoSuchUpload')(error)
        const stored = (await this.files(backupId)).find((file) => file.name === name)
        if (stored?.bytes !== bytes) throw error
      })
    } catch (error) {
      // If this fails too, `discardUnfinished` finds the upload later.
      if (uploadId !== undefined) await this.abortUpload(key, uploadId).catch(() => {})
      throw error
    }
  }

  async *read(backupId: string, name: string): AsyncGenerator<Uint8Array> {
    const key = this.keyOf(backupId, name)
    for (let at = 0, size = 1; at < size; ) {
      const range = `bytes=${at}-${at + answerBytesMax - 1}`
      const workBytes = name.endsWith('.json') ? 0 : answerBytesMax
      const answer = await this.client
        .send({ method: 'GET', key, range, workBytes })
        .catch(ignoring('InvalidRange'))
        .catch((error: unknown) => {
          if (!(error instanceof S3Error) || error.code !== 'NoSuchKey') throw error
          throw new MissingFileError(`${pathOf(this, backupId, name)} is not there`)
        })
      if (answer === undefined || answer.body.length === 0) return
      size = Number(/\/(\d+)$/.exec(String(answer.headers['content-range']))?.[1] ?? 0)
      at += answer.body.length
      yield answer.body
    }
  }

  async folders(): Promise<string[]> {
    const found = await this.list(this.prefix, 'CommonPrefixes')
    return found.map((xml) => textOf(xml, 'Prefix').slice(this.prefix.length, -1))
  }

  async files(backupId: string): Promise<StoredFile[]> {
    const prefix = this.keyOf(backupId, '')
    return (await this.list(prefix, 'Contents')).map((xml) => ({
      name: textOf(xml, 'Key').slice(prefix.length),
      bytes: Number(textOf(xml, 'Size')),
    }))
  }

  async remove(backupId: string, name: string): Promise<void> {
    const key = this.keyOf(backupId, name)
    await this.client.send({ method: 'DELETE', key }).catch(ignoring('NoSuchKey'))
  }

  /** One page is enough: only a node that died while writing leaves an upload behind. */
  async discardUnfinished(backupId: string): Promise<void> {
    const prefix = this.keyOf(backupId, '')
    const uploadsOf = async (filter: object): Promise<string[]> => {
      const query = { uploads: '', ...filter }
      const { body } = await this.client.send({ method: 'GET', key: '', query })
      return elementsOf(body.toString(), 'Upload')
    }
    const below = await uploadsOf({ prefix })
    // MinIO takes the prefix for a whole key. Without one it lists all, if the key may see them.
    const all = below.length > 0 ? below : await uploadsOf({}).catch(() => [])
    for (const upload of all) {
      const key = textOf(upload, 'Key')
      if (key.startsWith(prefix)) await this.abortUpload(key, textOf(upload, 'UploadId'))
    }
  }

  private keyOf(backupId: string, name: string): string {
    return `${this.prefix}${backupId}/${name}`
  }

  private async list(prefix: string, element: string): Promise<string[]> {
    const found: string[] = []
    let next = {}
    for (let page = 0; page < listingPagesMax; page += 1) {
      const query = { 'list-type': '2', delimiter: '/', prefix, ...next }
      const xml = (await this.client.send({ method: 'GET', key: '', query })).body.toString()
      if (!xml.includes('<ListBucketResult')) {
        throw new Error(`the server of ${this.location} does not answer as S3; check the endpoint`)
      }
      found.push(...elementsOf(xml, element))
      if (textOf(xml, 'IsTruncated') !== 'true') return found
      next = { 'continuation-token': textOf(xml, 'NextContinuationToken') }
    }
    throw new Error(`${this.location} holds too much to list; give backups a prefix of their own`)
  }

  private async beginUpload(key: string): Promise<string> {
    const query = { uploads: '' }
    const { body } = await this.client.send({ method: 'POST', key, query, isCreation: true })
    return textOf(body.toString(), 'UploadId')
  }

  private async completeUpload(key: string, uploadId: string, tags: string[]): Promise<void> {
    const parts = tags.map(
      (tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${escapeXml(tag)}</ETag></Part>`,
    )
    const body = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`)
    const query = { uploadId }
    await this.client.send({ method: 'POST', key, query, body, isCompletion: true })
  }

  private async abortUpload(key: string, uploadId: string): Promise<void> {
    const query = { uploadId }
    await this.client.send({ method: 'DELETE', key, query }).catch(ignoring('NoSuchUpload'))
  }
}

/** Each piece is valid until the next is asked for. There is always a last one. */
async function* piecesOf(chunks: Chunks): AsyncGenerator<{ body: Uint8Array; isLast: boolean }> {
  // A whole piece for each small segment of the archive cost more than its encryption and hashes.
  const bytes = Array.isArray(chunks) ? lengthOf(chunks) : Infinity
  const piece = Buffer.allocUnsafe(Math.min(bytes, uploadPieceBytes))
  let filled = 0
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; ) {
      if (filled === piece.length) {
        yield { body: piece, isLast: false }
        filled = 0
      }
      const some = chunk.subarray(at, at + piece.length - filled)
      piece.set(some, filled)
      filled += some.length
      at += some.length
    }
  }
  yield { body: piece.subarray(0, filled), isLast: true }
}

function lengthOf(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0)
}

function ignoring(code: string): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof S3Error) || error.code !== code) throw error
  }
}
