// The section `notifications` of a node's configuration.

import { z } from 'zod'
import { addressAdvice, isAddress } from './addresses.ts'
import { proxySchema } from './proxy-config.ts'

export const notificationsSchema = z
  .strictObject({
    smtpRelays: z
      .array(z.string().refine(isAddress, addressAdvice))
      .max(16)
      .default([])
      .describe(
        'SMTP relays, as host:port, that mail channels may use even on a private ' +
          'address or a standard mail port.',
      ),
    proxy: proxySchema.describe(
      'The URL of an HTTP proxy through which `proxiedHosts` are reached.',
    ),
    proxiedHosts: z
      .array(z.string().regex(/^[a-z0-9.-]+$/, 'must be a host name in lower case, without a port'))
      .max(64)
      .default(['hooks.slack.com', 'events.pagerduty.com', 'events.eu.pagerduty.com'])
      .describe('The hosts of channels that go through `proxy`. Their addresses are not checked.'),
  })
  .prefault({})
  .describe('These settings control how notifications about queues and schedules are sent.')
