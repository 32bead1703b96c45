// Tests the REST examples against a real node. A failure means that a reader copies an example from
// docs/reference/methods.md, and the server does not know its path or refuses a field; or the
// OpenAPI document describes another exchange.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'node:test'
import { OpenApiChecker } from '#engine/api/testing/openapi-checker'
import { type ApiMethod, apiServices } from '../../scripts/pages/list-methods.ts'
import { clusterFor } from '../rig/cluster-fixture.ts'
import { ProcessCluster } from '#cli/local-cluster'
import { startReceiver } from '../receiver/receiver.ts'
import { rootKey, writeRootKey } from '../released/node-at.ts'

/** Errors that are no fault of the example: this cluster has no node 2, or no such lease. */
const aboutState = /"reason":"(?!INVALID_ARGUMENT|INTERNAL)|there is no node/

/** Creations come first and deletions last, so that most calls find their resource. */
function turnOf({ name }: ApiMethod): number {
  if (name.startsWith('Create')) return 0
  if (name.startsWith('Delete')) return 2
  // The node never starts, and a larger cluster could lose its majority over it.
  return name === 'AddNode' ? 3 : 1
}

test('a node accepts the path and the fields of every example, as OpenAPI describes', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-examples-'))
  t.after(() => rmSync(directory, { recursive: true, force: true }))
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const cluster = await clusterFor(t, {
    nodes: 1,
    access: { rootKeyFile: writeRootKey(directory) },
  })
  await cluster.start()
  const spare = await ProcessCluster.freeAddresses()
  const localized = (text: string): string =>
    text
      .replaceAll(/https:\/\/[\w.]*example\.com/g, receiver.url.slice(0, -1))
      .replaceAll(/[\w.]*example\.com:7401/g, spare.peer)
      .replaceAll(/[\w.]*example\.com:7402/g, spare.admin)
      .replaceAll(/[\w.]*example\.com:\d+/g, spare.client)
      .replaceAll('/mnt/backups/schedd', directory)

  const origin = `http://${cluster.nodes[0]?.admin}`
  const checker = new OpenApiChecker(await (await fetch(`${origin}/v1/openapi.json`)).text())
  const undescribed: string[] = []
  const methods = apiServices().flatMap((service) => service.methods)
  const refused: string[] = []
  let acceptedCount = 0
  for (const { name, example } of methods.toSorted((a, b) => turnOf(a) - turnOf(b))) {
    if (example === undefined) continue
    const body = example.body === undefined ? null : localized(example.body)
    assert.doesNotMatch(body ?? '', /example\.com/, `${name} would leave this machine`)
    const response = await fetch(`${origin}${localized(example.path)}`, {
      method: example.verb,
      headers: { 'content-type': 'application/json', authorization: `Bearer ${rootKey}` },
      body,
    })
    const answer = await response.text()
    const problems = [
      ...(body === null ? [] : checker.requestProblems(name, JSON.parse(body))),
      ...checker.answerProblems(name, response.status, JSON.parse(answer)),
    ]
    undescribed.push(...problems.map((problem) => `${name}: ${problem}`))
    if (response.ok) acceptedCount += 1
    else if (!aboutState.test(answer)) refused.push(`${name}: ${answer}`)
  }
  assert.deepEqual(refused, [])
  assert.deepEqual(undescribed, [])
  assert.ok(acceptedCount > 100, `only ${acceptedCount} calls succeeded`)
})
