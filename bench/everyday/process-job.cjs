// The job of the scenes with processes. BullMQ loads this file as its sandboxed processor.

const { openSync, writeSync } = require('node:fs')

const runs = openSync(process.env.BENCH_RUNS, 'a')

module.exports = async ({ data: { number } }) => {
  writeSync(runs, new Float64Array([number, Number(process.hrtime.bigint()) / 1e6]))
  return number
}
