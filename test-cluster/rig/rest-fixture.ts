// A fixture with one node, a webhook receiver and a plain JSON client for the REST API.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { startFixture } from './cluster-fixture.ts'

export interface RestAnswer {
  readonly status: number
  readonly json: Record<string, unknown>
}

const jsonHeaders = { 'content-type': 'application/json' }

/** Paths are relative to `/v1/`, as in `ask('POST', 'namespaces/default/tasks', { task })`. */
export async function startRestFixture(t: TestContext) {
  const { cluster, receiver } = await startFixture(t, { cluster: { nodes: 1 } })
  const [node] = cluster.nodes
  assert.ok(node !== undefined)
  const ask = async (
    verb: string,
    path: string,
    body?: object,
    headers = jsonHeaders,
  ): Promise<RestAnswer> => {
    const sent = body === undefined ? {} : { body: JSON.stringify(body), headers }
    const answer = await fetch(`http://${node.admin}/v1/${path}`, { method: verb, ...sent })
    return { status: answer.status, json: (await answer.json()) as RestAnswer['json'] }
  }
  return { cluster, receiver, node, ask, target: { webhook: { url: receiver.url } } }
}
