// The server of bare-grpc.ts. It echoes each request after a durable write to the file that its
// argument names. Like a node, it writes in the thread pool, into space that is already allocated.

import { constants, openSync, write, writeFileSync } from 'node:fs'
import {
  type handleBidiStreamingCall,
  type handleUnaryCall,
  Server,
  ServerCredentials,
} from '@grpc/grpc-js'

const fileBytes = 2 ** 20
const [path = ''] = process.argv.slice(2)
writeFileSync(path, Buffer.alloc(fileBytes), { flush: true })
const file = openSync(path, constants.O_WRONLY | constants.O_DSYNC)
let position = 0

function persist(request: Buffer, done: () => void): void {
  if (position + request.length > fileBytes) position = 0
  write(file, request, 0, request.length, position, (error) => {
    if (error) throw error
    done()
  })
  position += request.length
}

const unary: handleUnaryCall<Buffer, Buffer> = ({ request }, answer) =>
  persist(request, () => answer(null, request))

const stream: handleBidiStreamingCall<Buffer, Buffer> = (call) => {
  call.on('data', (request: Buffer) => persist(request, () => call.write(request)))
  call.on('end', () => call.end())
}

const keep = (bytes: Buffer): Buffer => bytes
const server = new Server()
server.register('/Bare/Unary', unary, keep, keep, 'unary')
server.register('/Bare/Stream', stream, keep, keep, 'bidi')
server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) => {
  if (error) throw error
  process.send?.(port)
})
process.once('disconnect', () => process.exit(0))
