// Starts the customers' hosts: a name server, and nginx, which ends TLS and passes each request on
// to the sink. nginx keeps its defaults of 75 idle seconds and 1,000 requests for a connection.

import { readFileSync, writeFileSync } from 'node:fs'
import { type NameReply, NameServer } from '../../test-cluster/rig/servers/name-server.ts'
import { startProxy } from '../../test-cluster/rig/servers/proxies.ts'
import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'
import type { Figure } from '../distribution.ts'
import { findCertificates } from './certificates.ts'
import { type Customers, warmUpPort } from './customers.ts'

const statusPort = 8_080
const slowAnswerMs = 5_000
const sharedAddressCount = 10

/** A host has a loopback address, and a lookup takes as long as over the internet. */
function lookUp(name: string, { hostCount, sharedCount }: Customers): NameReply {
  const [, kind, digits] = /^([a-z]+)-(\d+)\./.exec(name) ?? []
  if (kind === undefined) return 'NXDOMAIN'
  if (kind === 'dead') return 'SILENCE'
  const own = Number(digits)
  const number = own < hostCount - sharedCount ? own : hostCount + (own % sharedAddressCount)
  return { addresses: [`127.1.${(number >> 8) % 256}.${number % 256}`], ttl: 60, delayMs: 30 }
}

export async function startHosts(customers: Customers, sinkPort: number): Promise<ServerProcess[]> {
  await new NameServer((name) => lookUp(name, customers)).listen('127.0.0.1')
  writeFileSync(findHandshakeLog(), '')
  const { authorityFile, certificateFile, keyFile } = findCertificates()
  const configure = (port: number): string => `
    upstream sink { server 127.0.0.1:${sinkPort}; keepalive 2048; keepalive_requests 1000000; }
    ${customers.closeConnections ? 'keepalive_timeout 0;' : ''}
    map $connection_requests $is_first { 1 1; }
    log_format handshake '$ssl_server_name $ssl_session_reused $ssl_curve';
    server {
      listen ${port} ssl backlog=4096;
      ${port === warmUpPort ? '' : `access_log ${findHandshakeLog()} handshake if=$is_first;`}
      ssl_protocols TLSv1.2 TLSv1.3;
      ssl_certificate ${certificateFile}; ssl_certificate_key ${keyFile};
      ssl_client_certificate ${authorityFile};
      ssl_verify_client ${customers.clientCertificates ? 'on' : 'off'};
      proxy_http_version 1.1; proxy_set_header Connection "";
      if ($host ~ ^failing-) { return 500; }
      if ($host ~ ^slow-) { rewrite ^ /stall?ms=${slowAnswerMs}; }
      location /hook { proxy_pass http://sink; }
      location /stall { proxy_pass http://sink; proxy_pass_request_headers off; }
    }`
  const status = `server { listen ${statusPort}; location / { stub_status; } }`
  // Near its limit nginx closes idle connections, which it must do before it runs out of files.
  const filesMax = Number(/open files\s+(\d+)/.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1])
  const connectionsMax = Math.min(65_536, filesMax - 64)
  return [
    await startProxy('nginx', configure(443) + status, statusPort, connectionsMax),
    await startProxy('nginx', configure(warmUpPort), warmUpPort, 4_096),
  ]
}

/** Counts the connections that the hosts have accepted so far, whether they were used or not. */
export async function countConnections(): Promise<number> {
  const page = await (await fetch(`http://127.0.0.1:${statusPort}/`)).text()
  return Number(/requests\s+(\d+)/.exec(page)?.[1])
}

const findHandshakeLog = (): string => `${findCertificates().certificateFile}.handshakes`

/** Describes the handshakes of the connections that have carried a request. */
export function describeHandshakes(): Figure[] {
  const lines = readFileSync(findHandshakeLog(), 'utf8').split('\n').slice(0, -1)
  const rows = lines.map((line) => line.split(' '))
  const repeatedCount = rows.length - new Set(rows.map(([host]) => host)).size
  const resumedCount = rows.filter(([, resumed]) => resumed === 'r').length
  // nginx closes its connection after a 500, so each retry to a failing host needs another.
  const listHosts = (kind: string): string[] =>
    rows.map(([host = '']) => host).filter((host) => host.startsWith(`${kind}-`))
  const healthy = listHosts('customer')
  const perHealthyHost = healthy.length / new Set(healthy).size
  const byExchange = Map.groupBy(rows, ([, , exchange]) => exchange)
  return [
    ...[...byExchange].map(([name, { length }]) => ({
      name: `handshakes with ${name}`,
      value: length,
      unit: '',
    })),
    { name: 'used connections for each healthy host', value: perHealthyHost, unit: '' },
    { name: 'used connections to failing hosts', value: listHosts('failing').length, unit: '' },
    { name: 'used connections to slow hosts', value: listHosts('slow').length, unit: '' },
    { name: 'repeated handshakes', value: repeatedCount, unit: '' },
    { name: 'resumed handshakes', value: resumedCount, unit: '' },
  ]
}
