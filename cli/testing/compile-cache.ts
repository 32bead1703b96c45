// Tests that start a process with a custom environment add these variables to it. Without the
// compile cache and the test runner's bundle, each start takes seconds longer.

import { join } from 'node:path'

export const compileCache = {
  NODE_COMPILE_CACHE: join(import.meta.dirname, '../../node_modules/.cache/compile'),
  SCHEDD_TEST_BUNDLE: process.env['SCHEDD_TEST_BUNDLE'] ?? '',
} as const
