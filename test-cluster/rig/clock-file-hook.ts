// Tests preload this module into a node to shift its wall clock. It reads the offset in
// milliseconds from a file, at startup and on each SIGUSR2.

import { readFileSync } from 'node:fs'

const machineMs = Date.now
const read = (): number => Number(readFileSync(process.env['SCHEDD_TEST_CLOCK_FILE'] ?? '', 'utf8'))
let aheadMs = read()

process.on('SIGUSR2', () => (aheadMs = read()))
Date.now = () => machineMs() + aheadMs
