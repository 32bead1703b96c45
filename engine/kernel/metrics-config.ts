// The section `metrics` of a node's configuration.

import { z } from 'zod'

export const metricsConfig = z.strictObject({
  queuesMax: z
    .int()
    .min(0)
    .max(1_000)
    .default(100)
    .describe(
      'How many queues get their own series in `/metrics`. The rest are summed as `(other)`.',
    ),
})
