// Starts the customers' hosts: a name server, and nginx, which ends TLS and passes each request on
// to the sink. nginx keeps its defaults of 75 idle seconds and 1,000 requests for a connection.

import { readFileSync } from 'node:fs'
import { type NameReply, NameServer } from '../../test-cluster/servers/name-server.ts'
import { startProxy } from '../../test-cluster/servers/proxies.ts'
import type { ServerProcess } from '../../test-cluster/servers/server-process.ts'
import { findCertificates } from './certificates.ts'
import { type Customers, warmUpPort } from './customers.ts'

const statusPort = 8_080
const slowAnswerMs = 5_000

/** Each host has its own loopback address, and a lookup takes as long as over the internet. */
function lookUp(name: string): NameReply {
  const [, kind, digits] = /^([a-z]+)-(\d+)\./.exec(name) ?? []
  if (kind === undefined) return 'NXDOMAIN'
  if (kind === 'dead') return 'SILENCE'
  const number = Number(digits)
  return { addresses: [`127.1.${(number >> 8) % 256}.${number % 256}`], ttl: 60, delayMs: 30 }
}

export async function startHosts(customers: Customers, sinkPort: number): Promise<ServerProcess[]> {
  await new NameServer(lookUp).listen('127.0.0.1')
  const { authorityFile, certificateFile, keyFile } = findCertificates()
  const configure = (port: number): string => `
    upstream sink { server 127.0.0.1:${sinkPort}; keepalive 2048; keepalive_requests 1000000; }
    ${customers.closeConnections ? 'keepalive_timeout 0;' : ''}
    server {
      listen ${port} ssl backlog=4096;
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
