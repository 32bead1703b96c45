// A real Prometheus server, and its checker promtool, for tests.

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { debianProgram } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

const source = { package: 'prometheus', versionMin: '2.42' }

/**
 * Starts Prometheus with these files, which must include `prometheus.yaml`. SIGHUP reloads them.
 */
export async function startPrometheus(files: Record<string, object>): Promise<ServerProcess> {
  const { path: file, env } = await debianProgram('prometheus', source)
  const [port = 0] = await freePorts(1)
  const folder = serverFolder('prometheus')
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(folder, name), JSON.stringify(content))
  }
  const args = [
    '--config.file=prometheus.yaml',
    '--storage.tsdb.path=data',
    `--web.listen-address=127.0.0.1:${port}`,
  ]
  const isUp = (): Promise<boolean> =>
    fetch(`http://127.0.0.1:${port}/-/ready`).then(
      ({ ok }) => ok,
      () => false,
    )
  const command = { file, args, env }
  const server = new ServerProcess({ port, folder, command, isUp })
  await server.start()
  return server
}

export async function promtool(
  args: readonly string[],
  input = '',
): Promise<{ readonly status: number | null; readonly output: string }> {
  const { path, env } = await debianProgram('promtool', source)
  const done = spawnSync(path, args, { input, env: { ...process.env, ...env }, encoding: 'utf8' })
  return { status: done.status, output: `${done.stdout}${done.stderr}`.trim() }
}
