// Tests which hosts a test cluster may connect to. A failure means that a test that was given a
// production URL may call it.

import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Connector } from '#engine/delivery/webhook/connector'
import { WebhookRoutes } from './webhook-routes.ts'

it('connects directly only to this machine and to allowed hosts', () => {
  const [connected, refused]: [string[], string[]] = [[], []]
  // This connector opens no socket, so even a broken guard cannot reach a real host.
  const connect: Connector['connect'] = ({ hostname }) => void connected.push(hostname)
  const routed = new WebhookRoutes(['App']).route({ connect, connectAs: () => connect, stop() {} })
  const allowed = ['127.0.0.1', '127.8.8.8', 'localhost', '::1', 'app']
  const others = ['api.example.com', 'app.example.com', '127.0.0.1.example.com', '192.0.2.1', '::2']
  for (const hostname of [...allowed, ...others]) {
    routed.connect({ hostname, host: hostname, protocol: 'https:', port: '' }, (...[error]) => {
      assert.match(String(error), /does not call .*handle\(\).*allowHosts/)
      refused.push(hostname)
    })
  }
  assert.deepEqual([connected, refused], [allowed, others])
})
