// Stores backups in an S3 bucket. Files are written by multipart upload and read in ranges, so a
// file of any size needs only one buffer.

import {
  type BackupStore,
  type Chunks,
  MissingFileError,
  formatBackupPath,
  type StoredFile,
} from './backup-store.ts'
import { answerBytesMax, type S3Client, S3Error } from './s3-client.ts'
import { findElements, escapeXml, readElementText } from './s3-xml.ts'

/** The size of every piece of an upload except the last. Some servers require equal pieces. */
export const uploadPieceBytes: number = 16 << 20
/** S3's limit on the pieces of an upload. It limits a shard's snapshot to 156 GiB. */
const uploadPiecesMax = 10_000
/** The maximum number of pages in one listing. Each has up to 1,000 names. */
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

  /** Does nothing, because a bucket's folders need not be created. */
  async prepare(): Promise<void> {}

  async write(backupId: string, name: string, chunks: Chunks): Promise<void> {
    const key = this.toObjectKey(backupId, name)
    let uploadId: string | undefined
    const tags: string[] = []
    let bytes = 0
    try {
      for await (const { body, isLast } of splitIntoPieces(chunks)) {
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
        // If the upload is unknown but the object exists, an earlier try succeeded and its response
        // was lost.
        ignoreCode('NoSuchUpload')(error)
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
    const key = this.toObjectKey(backupId, name)
    for (let at = 0, size = 1; at < size;) {
      const range = `bytes=${at}-${at + answerBytesMax - 1}`
      const workBytes = name.endsWith('.json') ? 0 : answerBytesMax
      const answer = await this.client
        .send({ method: 'GET', key, range, workBytes })
        .catch(ignoreCode('InvalidRange'))
        .catch((error: unknown) => {
          if (!(error instanceof S3Error) || error.code !== 'NoSuchKey') throw error
          throw new MissingFileError(`${formatBackupPath(this, backupId, name)} is not there`)
        })
      if (answer === undefined || answer.body.length === 0) return
      size = Number(/\/(\d+)$/.exec(String(answer.headers['content-range']))?.[1] ?? 0)
      at += answer.body.length
      yield answer.body
    }
  }

  async folders(): Promise<string[]> {
    const found = await this.list(this.prefix, 'CommonPrefixes')
    return found.map((xml) => readElementText(xml, 'Prefix').slice(this.prefix.length, -1))
  }

  async files(backupId: string): Promise<StoredFile[]> {
    const prefix = this.toObjectKey(backupId, '')
    return (await this.list(prefix, 'Contents')).map((xml) => ({
      name: readElementText(xml, 'Key').slice(prefix.length),
      bytes: Number(readElementText(xml, 'Size')),
    }))
  }

  async remove(backupId: string, name: string): Promise<void> {
    const key = this.toObjectKey(backupId, name)
    await this.client.send({ method: 'DELETE', key }).catch(ignoreCode('NoSuchKey'))
  }

  /**
   * Aborts the folder's unfinished uploads. Listing one page is enough, because only a node that
   * died while writing leaves an upload behind.
   */
  async discardUnfinished(backupId: string): Promise<void> {
    const prefix = this.toObjectKey(backupId, '')
    const listUploads = async (filter: object): Promise<string[]> => {
      const query = { uploads: '', ...filter }
      const { body } = await this.client.send({ method: 'GET', key: '', query })
      return findElements(body.toString(), 'Upload')
    }
    const below = await listUploads({ prefix })
    // MinIO treats the prefix as a whole object key and finds nothing. So also try without a
    // prefix, which works if the credentials may list all uploads.
    const all = below.length > 0 ? below : await listUploads({}).catch(() => [])
    for (const upload of all) {
      const key = readElementText(upload, 'Key')
      if (key.startsWith(prefix)) await this.abortUpload(key, readElementText(upload, 'UploadId'))
    }
  }

  private toObjectKey(backupId: string, name: string): string {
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
      found.push(...findElements(xml, element))
      if (readElementText(xml, 'IsTruncated') !== 'true') return found
      next = { 'continuation-token': readElementText(xml, 'NextContinuationToken') }
    }
    throw new Error(`${this.location} holds too much to list; give backups a prefix of their own`)
  }

  private async beginUpload(key: string): Promise<string> {
    const query = { uploads: '' }
    const { body } = await this.client.send({ method: 'POST', key, query, isCreation: true })
    return readElementText(body.toString(), 'UploadId')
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
    await this.client.send({ method: 'DELETE', key, query }).catch(ignoreCode('NoSuchUpload'))
  }
}

/**
 * Splits the input into upload pieces. The buffer is reused, so a piece is valid only until the
 * next is requested. Even empty input yields a last piece.
 */
async function* splitIntoPieces(
  chunks: Chunks,
): AsyncGenerator<{ body: Uint8Array; isLast: boolean }> {
  // Allocate only what is needed if the size is known. For the small files of continuous backup, a
  // full buffer would cost more than their encryption and hashing.
  const bytes = Array.isArray(chunks) ? sumLengths(chunks) : Infinity
  const piece = Buffer.allocUnsafe(Math.min(bytes, uploadPieceBytes))
  let filled = 0
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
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

function sumLengths(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0)
}

function ignoreCode(code: string): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof S3Error) || error.code !== code) throw error
  }
}
