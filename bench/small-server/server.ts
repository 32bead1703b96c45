// Sets up and starts one server from a build, with the commands that an operator would use. The
// node gets no options for V8, and no variables that tune it.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { peakBytes, readUsage, residentBytes, totalMs } from '../process-usage.ts'
import { connectTo } from '../../test-cluster/rig/machine.ts'

interface ServerOptions {
  readonly program: string
  readonly port: number
  readonly memory: string
}

export type Server = Awaited<ReturnType<typeof startServer>>

export async function startServer({ program, port, memory }: ServerOptions) {
  const root = fs.mkdtempSync(join(tmpdir(), 'schedd-small-server-'))
  const etc = join(root, 'etc')
  // The service, too, runs without a compile cache.
  const env = { PATH: process.env['PATH'], XDG_CONFIG_HOME: root, NODE_DISABLE_COMPILE_CACHE: '1' }
  const schedd = join(program, 'bin', 'schedd.js')
  const run = async (line: string): Promise<string> =>
    (await promisify(execFile)(process.execPath, [schedd, ...line.split(' ')], { env })).stdout
  fs.mkdirSync(join(root, 'backups'))
  await run(
    `init --memory ${memory} --backup ${root}/backups --encrypt-backups --address 127.0.0.1 ` +
      `--port ${port} --allow-network 127.0.0.0/8 --directory ${etc} ` +
      `--data-directory ${root}/data --no-start`,
  )
  const log = fs.openSync(join(root, 'schedd.log'), 'a')
  const node = spawn(process.execPath, [schedd, '--config', join(etc, 'schedd.yaml')], {
    env: { ...env, SCHEDD_STOP_ON_STDIN_END: '1' },
    stdio: ['pipe', log, log],
  })
  const exited = once(node, 'exit')
  const { pid = 0 } = node
  await run('cluster health --wait 2m')
  const client = connectTo({ etc }, 5)
  return {
    root,
    run,
    client,
    readCpuMs: (): number => totalMs(readUsage(pid)),
    readResidentBytes: (): number => residentBytes(pid),
    readPeakBytes: (): number => peakBytes(pid),
    async stop({ keepsFiles }: { readonly keepsFiles: boolean }): Promise<void> {
      client.close()
      node.kill('SIGKILL')
      await exited
      if (!keepsFiles) fs.rmSync(root, { recursive: true })
    },
  }
}
