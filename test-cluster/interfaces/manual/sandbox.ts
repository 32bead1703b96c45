// Sets up the sandbox in which the manual's examples run. It has loopback as its only network, one
// writable folder, and an HTTP server that responds for every host name on the page. page-main.ts
// calls this code inside new Linux namespaces.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { ipProgram } from '#test-cluster/search/chaos/programs'

/** The port of the receiver that `npm start` runs. */
const demoPort = 7490

/** Replaces the private node addresses in examples with that of the page's own cluster. */
export const redirectToLoopback = (text: string): string =>
  text.replaceAll(/\b10\.\d+\.\d+\.\d+(?=:740[02]\b)/g, '127.0.0.1')

export function findHostNames(text: string): string[] {
  const names = text.match(/(?<=:\/\/)[a-z][\w.-]*\w|\b[a-z][\w.-]*\.(internal|example\.com)\b/g)
  return [...new Set(['localhost', 'example.com', ...(names ?? [])])]
}

/**
 * Makes the root file system read-only except for `folder` and the compile cache, so that an
 * example that installs or deletes something fails harmlessly. Also resolves `hosts` to loopback.
 */
export async function isolate(folder: string, hosts: string[]): Promise<void> {
  const isInside = process.pid === 1 && Object.keys(networkInterfaces()).length === 0
  assert.ok(isInside, 'examples run only in namespaces of their own')
  const ip = await ipProgram()
  execFileSync(ip.path, ['link', 'set', 'lo', 'up'], { env: { ...process.env, ...ip.env } })
  writeFileSync(join(folder, 'hosts'), hosts.map((host) => `127.0.0.1 ${host}\n`).join(''))
  const mount = (...args: string[]): unknown => execFileSync('mount', ['-n', ...args])
  mount('--bind', join(folder, 'hosts'), '/etc/hosts')
  mount('--bind', '/dev/null', '/etc/resolv.conf')
  for (const path of [folder, compileCache.NODE_COMPILE_CACHE]) mount('--bind', path, path)
  // Hide the sockets of system services, such as systemd, from the examples.
  mount('-t', 'tmpfs', 'tmpfs', '/run')
  mount('-o', 'remount,bind,ro', '/')
}

/**
 * Starts servers that respond with 200, or with the status in a path such as `/status/410`, and log
 * each request as a line of JSON. Returns the environment variables that name the log and make
 * programs trust the servers' certificate.
 */
export async function startExampleHosts(
  folder: string,
  hosts: string[],
): Promise<Record<string, string>> {
  const [key, certificate, log] = ['hosts.key', 'hosts.pem', 'received.jsonl'].map((name) =>
    join(folder, name),
  ) as [string, string, string]
  const names = `subjectAltName=${hosts.map((host) => `DNS:${host}`).join()}`
  const request = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=examples'
  const files = ['-addext', names, '-keyout', key, '-out', certificate]
  execFileSync('openssl', [...request.split(' '), ...files], { stdio: 'pipe' })
  writeFileSync(log, '')
  const answer: RequestListener = (request, response) => {
    const { method, url = '', headers } = request
    let body = ''
    request.on('data', (chunk: Buffer) => (body += chunk.toString()))
    request.on('end', () => {
      appendFileSync(log, `${JSON.stringify({ method, url, headers, body })}\n`)
      response.writeHead(Number(/^\/status\/(\d{3})/.exec(url)?.[1] ?? 200)).end('ok')
    })
  }
  const tls = createTlsServer({ key: readFileSync(key), cert: readFileSync(certificate) }, answer)
  const plain = [80, demoPort].map((port) => createServer(answer).listen(port, '127.0.0.1'))
  await Promise.all([tls.listen(443, '127.0.0.1'), ...plain].map((one) => once(one, 'listening')))
  const trust = ['NODE_EXTRA_CA_CERTS', 'CURL_CA_BUNDLE', 'SSL_CERT_FILE']
  return { RECEIVED: log, ...Object.fromEntries(trust.map((name) => [name, certificate])) }
}
