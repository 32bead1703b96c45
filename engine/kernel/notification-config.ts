// The section `notifications` of a node's configuration.

import { z } from 'zod'
import { addressAdvice, isAddress } from './addresses.ts'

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
  })
  .prefault({})
  .describe('Messages about queues and schedules.')
