// Loaded into a node before anything else: its wall clock is ahead by the milliseconds in a file,
// which it reads at its start and at each SIGUSR2.

import { readFileSync } from 'node:fs'

const machineMs = Date.now
const read = (): number => Number(readFileSync(process.env['SCHEDD_TEST_CLOCK_FILE'] ?? '', 'utf8'))
let aheadMs = read()

process.on('SIGUSR2', () => (aheadMs = read()))
Date.now = () => machineMs() + aheadMs
