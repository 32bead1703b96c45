// Receives the webhooks in a guest, and appends the path and time of each to the given file. It
// answers only once that line is on the disk, so the record survives a power cut.

import { appendFileSync } from 'node:fs'
import { createServer } from 'node:http'

createServer((request, response) => {
  appendFileSync(process.argv[2], `${request.url.slice(1)} ${Date.now()}\n`, { flush: true })
  request.resume().on('end', () => response.end())
}).listen(8080)
