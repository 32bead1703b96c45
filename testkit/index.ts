// The public exports of `@schedd/testing`.

export { testCluster } from './test-cluster.ts'
export type * from './types.ts'
export { testWorkerContext } from './worker-context.ts'
