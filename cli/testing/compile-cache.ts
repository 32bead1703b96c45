// Tests that start a process with a custom environment add this variable to it. Without the compile
// cache, each start strips the types from all sources again, which takes seconds.

import { join } from 'node:path'

export const compileCache = {
  NODE_COMPILE_CACHE: join(import.meta.dirname, '../../node_modules/.cache/compile'),
} as const
