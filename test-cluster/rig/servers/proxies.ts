// Runs nginx or HAProxy from Debian with a given configuration, as a single process.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { debianProgram } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/** Waits until `port` is open. The configuration of nginx is the content of its `http` block. */
export async function startProxy(
  name: 'nginx' | 'haproxy',
  config: string,
  port: number,
  nginxConnectionsMax = 512,
): Promise<ServerProcess> {
  const { path: file, env } = await debianProgram(name)
  const folder = serverFolder(name)
  const path = join(folder, 'proxy.conf')
  const isNginx = name === 'nginx'
  writeFileSync(path, isNginx ? wrapHttpBlock(config, nginxConnectionsMax) : config)
  // Without -n, HAProxy allocates memory for as many connections as the machine allows.
  const args = isNginx ? ['-e', 'stderr', '-p', folder, '-c', path] : ['-n', '1000', '-f', path]
  const server = new ServerProcess({ port, folder, command: { file, args, env } })
  await server.start()
  return server
}

/** Keeps all files of nginx in its own folder. No other limit is changed. */
function wrapHttpBlock(content: string, connectionsMax: number): string {
  const kinds = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  const paths = kinds.map((kind) => `${kind}_temp_path ${kind};`).join(' ')
  return `daemon off; master_process off; pid nginx.pid; error_log stderr;
    events { worker_connections ${connectionsMax}; }
    http { access_log off; ${paths}\n${content} }`
}
