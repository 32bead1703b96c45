// Creates the HTTP client for requests that go through an operator's proxy.

import { type buildConnector, EnvHttpProxyAgent, Pool, ProxyAgent } from 'undici'

/** Returns a client that sends every request through a tunnel of the proxy. */
export function createProxyAgent(options: ProxyAgent.Options): ProxyAgent {
  return new ProxyAgent({ ...options, proxyTunnel: true, clientFactory: createProxyPool })
}

/** Returns such a client for the proxies that `https_proxy`, `http_proxy` and `no_proxy` select. */
export function createEnvironmentProxyAgent(): EnvHttpProxyAgent {
  return new EnvHttpProxyAgent({ proxyTunnel: true, clientFactory: createProxyPool })
}

/**
 * undici sends the proxy's host as the TLS server name, which Node refuses if it is an IP address.
 * Without a given name, the connector sends one only for a host name, and checks the certificate
 * against the host in both cases.
 */
function createProxyPool(origin: URL, options: object): Pool {
  const { connect } = options as { connect: buildConnector.connector }
  return new Pool(origin, {
    connect: (place, callback) => connect({ ...place, servername: '' }, callback),
  })
}
