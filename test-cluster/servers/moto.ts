// Starts Moto, a third-party AWS emulator, on loopback. It accepts any key and checks few limits.

import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { condaPackages } from './conda-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

export async function startMoto(): Promise<ServerProcess> {
  const programs = await condaPackages('moto', ['moto=5', 'flask', 'flask-cors'])
  const [port = 0] = await freePorts(1)
  // The script `moto_server` contains its original installation path, so run the module instead.
  const args = ['-m', 'moto.server', '--host', '127.0.0.1', '--port', `${port}`]
  const env = { AWS_EC2_METADATA_DISABLED: 'true' }
  const command = { file: join(programs, 'python'), args, env }
  const server = new ServerProcess({ port, folder: serverFolder('moto'), command })
  await server.start()
  return server
}
