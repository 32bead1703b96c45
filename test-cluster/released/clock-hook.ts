// Tests preload this module into a node and its threads to shift its clock. Recorded data then has
// the same age whenever a test runs, and a test can skip a day instantly.

const machineMs = Date.now
const aheadMs = Number(process.env['SCHEDD_TEST_CLOCK_AHEAD_MS'] ?? '0')

Date.now = () => machineMs() + aheadMs
