// Lets the tests of a file share one cluster, because starting the nodes costs more than most tests
// do. Each test gets a namespace, a client and a receiver of its own.

import { after, type TestContext } from 'node:test'
import { type ClusterOptions, ProcessCluster } from '#cli/local-cluster'
import { startReceiver } from './receiver/receiver.ts'
import { clientFor, type Fixture, type FixtureOptions } from './cluster-fixture.ts'
import { keepLogsOnFailure } from './node-logs.ts'

export interface SharedFixture extends Fixture {
  /** The test's namespace, which its client uses. */
  readonly namespace: string
}

export type JoinCluster = (
  t: TestContext,
  options?: Omit<FixtureOptions, 'cluster'>,
) => Promise<SharedFixture>

/**
 * Call this at the top of a file or suite, and call the result in each test. The first test starts
 * the cluster. A test may leave nodes dead, because the next one starts them again.
 */
export function shareCluster(clusterOptions?: ClusterOptions): JoinCluster {
  let created: Promise<ProcessCluster> | undefined
  let testCount = 0
  after(async () => (await created)?.close(0))
  return async (t, options = {}) => {
    testCount += 1
    const namespace = options.client?.namespace ?? `test-${testCount}`
    created ??= ProcessCluster.create(clusterOptions)
    const cluster = await created
    keepLogsOnFailure(t, cluster.processes)
    const receiver = await startReceiver(options.receiver)
    t.after(() => receiver.close())
    await cluster.start()
    const client = clientFor(t, cluster, { ...options.client, namespace })
    await client.connect()
    if (namespace !== 'default') await client.namespaces.create(namespace)
    return { cluster, client, receiver, namespace }
  }
}
