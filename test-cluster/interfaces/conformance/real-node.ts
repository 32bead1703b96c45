// Starts the real node, with access control enabled, to which the suite's scripted nodes forward
// calls. It also provides a client with which the cases inspect that node.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import {
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import { decodeStatus, statusDetailsKey } from '#proto'
import type { SchedulerClient } from '#sdk'
import type { ProcessCluster } from '#cli/local-cluster'
import { clientFor, clusterFor } from '#test-cluster/rig/cluster-fixture'

export type Method = MethodDefinition<object, object>

export const rootKey = 'conformance-'.repeat(4)

export class RealNode {
  readonly cluster: ProcessCluster
  /** A client that bypasses the scripted nodes, so injected faults do not affect it. */
  readonly admin: SchedulerClient
  private readonly channel: Client

  private constructor(cluster: ProcessCluster, admin: SchedulerClient) {
    this.cluster = cluster
    this.admin = admin
    this.channel = new Client(cluster.endpoints[0] ?? '', credentials.createInsecure(), {
      'grpc.enable_retries': 0,
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 100,
    })
  }

  static async start(t: TestContext): Promise<RealNode> {
    const directory = mkdtempSync(join(tmpdir(), 'schedd-conformance-'))
    t.after(() => rmSync(directory, { recursive: true }))
    const rootKeyFile = join(directory, 'root.key')
    writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
    const cluster = await clusterFor(t, { nodes: 1, access: { rootKeyFile } })
    await cluster.start()
    const admin = clientFor(t, cluster, { apiKey: rootKey, deadlineMs: 60_000 })
    const node = new RealNode(cluster, admin)
    t.after(() => node.channel.close())
    return node
  }

  /** Forwards a call. Rejects with a SchedulerError, or with another error if the node is down. */
  call(method: Method, request: object, authorization: string): Promise<object> {
    const { path, requestSerialize: write, responseDeserialize: read } = method
    return new Promise((resolve, reject) => {
      this.channel.makeUnaryRequest(
        path,
        write,
        read,
        request,
        buildMetadata(authorization),
        (e, answer) => (e === null ? resolve(answer ?? {}) : reject(decodeNodeError(e))),
      )
    })
  }

  stream(method: Method, authorization: string): ClientDuplexStream<object, object> {
    const { path, requestSerialize: write, responseDeserialize: read } = method
    return this.channel.makeBidiStreamRequest(path, write, read, buildMetadata(authorization))
  }
}

function buildMetadata(authorization: string): Metadata {
  const metadata = new Metadata()
  if (authorization !== '') metadata.set('authorization', authorization)
  return metadata
}

/** Decodes a gRPC error back into the SchedulerError that the node has thrown. */
export function decodeNodeError(failure: ServiceError): Error {
  const bytes = failure.metadata.get(statusDetailsKey)[0]
  const rich = Buffer.isBuffer(bytes) ? decodeStatus(bytes) : undefined
  const info = rich?.details.find((detail) => detail.type === 'ErrorInfo')
  if (rich === undefined || info === undefined) return failure
  return new SchedulerError(info.reason as ErrorCode, rich.message, {
    metadata: info.metadata,
    violations: rich.details.find((detail) => detail.type === 'BadRequest')?.fieldViolations ?? [],
    retryAfterMs: rich.details.find((detail) => detail.type === 'RetryInfo')?.retryDelayMs ?? 0,
  })
}
