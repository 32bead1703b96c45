// The public exports of `@schedd/testing`.

export { type JobContextOverrides, testJobContext } from './job-context.ts'
export { testCluster } from './test-cluster.ts'
export type * from './types.ts'
export { testWorkerContext } from './worker-context.ts'
