// `schedctl version`: the version of this build and of each node.

import { readFileSync } from 'node:fs'
import { command } from '../session/command.ts'
import { withoutUndefined } from '../input/values.ts'

/** package.json is two directories up, both in the sources and in dist/. */
const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')

export const version = (JSON.parse(manifest) as { readonly version: string }).version

export const versionCommand = command({
  usage: 'version',
  summary: 'show the versions of schedctl and of the nodes',
  options: { '--client': 'show only the version of schedctl, without connecting' },
  async run({ call, out }, { client }) {
    const status = client ? undefined : await call('GetClusterStatus', { omitShards: true })
    const nodes = status?.nodes.map((node) => ({ nodeId: node.nodeId, version: node.version }))
    if (await out.printDocument(withoutUndefined({ client: version, nodes }))) return
    out.line(`schedctl ${version}`)
    for (const node of nodes ?? []) out.line(`node ${node.nodeId} ${node.version || 'unknown'}`)
  },
})
