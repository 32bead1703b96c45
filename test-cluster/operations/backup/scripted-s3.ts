// A fake S3 server with scripted responses, for testing errors that a real server rarely returns.

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { S3Client } from '#engine/cluster/backup/s3-client'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { checkSigningTime } from '#test-cluster/rig/servers/aws-clock'

/** With this status, the server takes the request and never responds. */
export const noAnswer = 0

export async function startScriptedS3(
  t: TestContext,
  answers: readonly (readonly [number, string])[],
  clockAheadMs = 0,
) {
  const paths: string[] = []
  const ports = new Set<number | undefined>()
  const headers: IncomingHttpHeaders[] = []
  const server = createServer((request, response) => {
    if (!checkSigningTime(request, response, clockAheadMs)) {
      response.writeHead(403).end('<Error><Code>RequestTimeTooSkewed</Code></Error>')
      return
    }
    const [status, body] = answers[paths.length] ?? [500, '']
    paths.push(request.url ?? '')
    headers.push(request.headers)
    ports.add(request.socket.remotePort)
    if (status === noAnswer) return
    request
      .resume()
      .on('end', () => response.writeHead(status, { location: '/elsewhere' }).end(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const secretAccessKeyFile = join(temporaryDirectory(t), 'secret')
  writeFileSync(secretAccessKeyFile, 'secret')
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const s3 = { endpoint, addressing: 'path', accessKeyId: 'id', secretAccessKeyFile } as const
  return {
    paths,
    ports,
    headers,
    s3,
    client: new S3Client('bkt', s3, {}),
    store: openBackupStore('s3://bkt', s3),
  }
}
