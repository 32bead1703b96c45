// Starts Moto, a third-party AWS emulator, on loopback. It accepts any key and checks few limits.

import { freePorts } from '#engine/kernel/free-ports'
import { pypiPackages } from './pypi-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/** The extra `server` would also install what hundreds of unused services need. */
const packages = ['moto[s3,sqs]==5.2.7', 'flask==3.1.*', 'flask-cors==6.*']

export async function startMoto(): Promise<ServerProcess> {
  const python = await pypiPackages('moto', packages)
  const [port = 0] = await freePorts(1)
  const args = ['-m', 'moto.server', '--host', '127.0.0.1', '--port', `${port}`]
  const env = { ...python.env, AWS_EC2_METADATA_DISABLED: 'true' }
  const command = { file: python.path, args, env }
  const server = new ServerProcess({ port, folder: serverFolder('moto'), command })
  await server.start()
  return server
}
