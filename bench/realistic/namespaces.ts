// Runs the benchmark again in network and mount namespaces of its own. There every program asks our
// name server and trusts our receivers, with no setting that an ordinary machine would lack.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeCa, makeNodeCertificate } from '#engine'
import { ipProgram, offlineNamespaces } from '../../test-cluster/search/chaos/programs.ts'
import { debianProgram } from '../../test-cluster/rig/servers/debian-packages.ts'
import { certificatesVariable } from './certificates.ts'
import { domain } from './customers.ts'

/**
 * Returns the exit code of the run in the namespaces. In that run it returns undefined instead.
 * `fetchTools` is called while the network can still be reached.
 */
export async function enterNamespaces(
  fetchTools: () => Promise<void>,
): Promise<number | undefined> {
  const ip = await ipProgram()
  if (process.env[certificatesVariable] !== undefined) {
    assert.equal(process.pid, 1, 'only a process with its own namespaces may change the mounts')
    execFileSync(ip.path, ['link', 'set', 'lo', 'up'], { env: { ...process.env, ...ip.env } })
    execFileSync('mount', ['--bind', process.env['BENCH_RESOLV_CONF'] ?? '', '/etc/resolv.conf'])
    return undefined
  }
  const [unshare = '', ...options] = await offlineNamespaces()
  await debianProgram('nginx')
  await fetchTools()
  const folder = mkdtempSync(join(tmpdir(), 'schedd-bench-'))
  try {
    const subject = { cluster: 'shop', days: 7 }
    const authorityFile = makeCa(folder, subject).certificateFile
    const leaf = makeNodeCertificate(folder, { ...subject, node: 1, hosts: [`*.${domain}`] })
    const env = {
      ...process.env,
      [certificatesVariable]: JSON.stringify({ ...leaf, authorityFile }),
      BENCH_RESOLV_CONF: join(folder, 'resolv.conf'),
      NODE_EXTRA_CA_CERTS: authorityFile,
    }
    writeFileSync(env.BENCH_RESOLV_CONF, 'nameserver 127.0.0.1\n')
    const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
    const child = spawn(unshare, [...options, ...command], { env, stdio: 'inherit' })
    // Both unshare and the first process of a namespace ignore gentler signals.
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => child.kill('SIGKILL'))
    await once(child, 'exit')
    return child.exitCode ?? 130
  } finally {
    rmSync(folder, { recursive: true })
  }
}
