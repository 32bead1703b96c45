// Assigns source files and functions to the steps of a task's life, so that profile.ts can sum a
// CPU profile by step.

export const stepNames = [
  'ingress: gRPC',
  'ingress: decode, validate, answer',
  'proposer: batch and encode',
  'raft core',
  'raft host',
  'log write',
  'peer transport',
  'apply: decode entry',
  'apply: machine',
  'apply: read facts',
  'write-behind: collect and sort',
  'write-behind: encode',
  'write-behind: LevelDB batch',
  'due window: load',
  'scheduler: leader plans',
  'executor: webhook',
  'executor: report',
  'reads',
  'statistics',
  'garbage collection',
  'native (program)',
] as const

export type StepName = (typeof stepNames)[number]

interface StepRule {
  readonly step: StepName
  readonly path: RegExp
  readonly functions?: RegExp
}

/** The first matching rule wins. */
const rules: readonly StepRule[] = [
  { step: 'apply: decode entry', path: /^engine\/shard\/entry-coder/, functions: /^decode/ },
  { step: 'statistics', path: /^engine\/\w+\/(forecast|backlog|history|stats)\// },
  {
    step: 'statistics',
    path: /^engine\/(node\/(counters|monitoring)|shard\/(queue-rates|ended-runs))/,
  },
  { step: 'apply: machine', path: /^engine\/shard\/replica/, functions: /^apply/ },
  {
    step: 'apply: decode entry',
    path: /^engine\/shard\/codec\/command-codec/,
    functions: /^decode|From/,
  },
  {
    step: 'apply: decode entry',
    path: /^engine\/shard\/codec\/definition-codec/,
    functions: /From/,
  },
  { step: 'proposer: batch and encode', path: /^engine\/shard\/codec\/(command|definition)-codec/ },
  {
    step: 'apply: read facts',
    path: /^engine\/(shard\/codec\/record-codec|shard\/state-rows)/,
    functions: /^(decode|read)/,
  },
  { step: 'write-behind: encode', path: /^engine\/shard\/codec\/record-codec/ },
  { step: 'write-behind: encode', path: /^engine\/shard\/state-rows/ },
  {
    step: 'write-behind: LevelDB batch',
    path: /^storage\/state\/state-(batch|store)/,
    functions: /^(put|del|write|batch|countOperation|take|checksum)/,
  },
  {
    step: 'apply: read facts',
    path: /^storage\/state\/state-(batch|store)/,
    functions: /^(get|decodeStoredValue)/,
  },
  { step: 'due window: load', path: /^(engine\/shard\/due-index-loader|storage\/state\/state-)/ },
  { step: 'write-behind: collect and sort', path: /^engine\/machine\/store\/write-behind/ },
  {
    step: 'write-behind: collect and sort',
    path: /^engine\/machine\/store\/overlay/,
    functions: /^(freeze|confirmFlush|changed)/,
  },
  { step: 'due window: load', path: /^engine\/machine\/timers\/timers/, functions: /^load/ },
  { step: 'apply: machine', path: /^engine\/machine\// },
  { step: 'log write', path: /^storage\/(wal|disk\/files)/ },
  { step: 'peer transport', path: /^engine\/cluster\/transport/ },
  { step: 'raft core', path: /^raft\/core\// },
  { step: 'raft host', path: /^raft\/host\// },
  { step: 'proposer: batch and encode', path: /^engine\/leader\/proposer/ },
  { step: 'executor: report', path: /^engine\/dispatch\/executors\/executor-session/ },
  { step: 'scheduler: leader plans', path: /^engine\/leader\/leader-scheduler/ },
  {
    step: 'executor: webhook',
    path: /^engine\/(delivery\/|dispatch\/executors\/(build-attempt|attempt-run))/,
  },
  { step: 'scheduler: leader plans', path: /^engine\/(dispatch\/|leader\/clock-)/ },
  { step: 'executor: webhook', path: /^node_modules\/undici\// },
  {
    step: 'ingress: decode, validate, answer',
    path: /^(engine\/api\/|engine\/cluster\/router|proto\/)/,
  },
  {
    step: 'ingress: decode, validate, answer',
    path: /^node_modules\/(protobufjs|@grpc\/proto-loader)\//,
  },
  // The only gRPC calls that a node makes are those to its peers.
  {
    step: 'peer transport',
    path: /^node_modules\/@grpc\/grpc-js\/build\/src\/(client|subch|resolving|load-b|retrying)/,
  },
  { step: 'ingress: gRPC', path: /^node_modules\/@grpc\/grpc-js\// },
  { step: 'ingress: gRPC', path: /^node:internal\/http2/ },
  { step: 'reads', path: /^engine\/leader\/local-shard/, functions: /^read/ },
  { step: 'reads', path: /^engine\/leader\/(shard-queries|read-gate)/ },
]

export function classifyFrame(path: string, functionName: string): StepName | undefined {
  if (functionName === '(garbage collector)') return 'garbage collection'
  if (functionName === '(program)') return 'native (program)'
  const rule = rules.find(
    ({ path: fits, functions }) => fits.test(path) && (functions?.test(functionName) ?? true),
  )
  return rule?.step
}
