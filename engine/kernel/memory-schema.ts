// The schema of `node.memory`. It is apart from memory-setting.ts, which every delivery thread
// loads to size its caches. Zod would take 3 MiB of each such thread's heap.

import { z } from 'zod'
import { findMemoryFault, memoryBytesMin } from './memory-setting.ts'

const formatFault = ({ input }: { readonly input?: unknown }): string => {
  const fault = findMemoryFault(input)
  return `${fault?.cause}; ${fault?.fix}`
}

export const memorySchema = z
  .union([z.string(), z.number()], { error: formatFault })
  .refine((amount) => findMemoryFault(amount) === undefined, { error: formatFault })
  .optional()
  .describe(
    'How much memory this node may take, such as `512MiB` or `2GiB`, and at least ' +
      `\`${memoryBytesMin / 2 ** 20}MiB\`. The node sizes its heap, caches and buffers to fit. ` +
      '`M`, `MB` and `Mi` also mean MiB. Without it, the node takes the whole machine or ' +
      'container to be its own.',
  )
