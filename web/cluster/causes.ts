// Condenses the cluster's warnings into one line for each cause. For example, a dead node produces
// a warning for every shard, but should be shown only once.

import type { Message } from '../messages.ts'
import { plural } from '../wording.ts'

type Status = Message<'GetClusterStatusResponse'>

export interface Cause {
  readonly tone: 'warn' | 'bad'
  readonly title: string
  /** The consequences for the cluster. */
  readonly detail: string
}

/** These patterns match the warning texts of engine/api/cluster/cluster-view.ts. */
const raftGroupWarning = /^(shard \d+|the metadata group) (.+)$/
const deadNodeWarning = /^node \d+( \(.*\))? does not answer/
const pauseWarning = /^the cluster is paused/
const fullDiskWarning = /new work is refused$/
const noMajority = /^has no leader/
const fewerReplicas = /^lacks \d+ of its voting/

/** Returns the causes, the most serious first. A pause is deliberate, so it is not included. */
export function summarizeWarnings({ nodes = [], warnings = [] }: Status): Cause[] {
  const dead = nodes.filter(({ alive }) => alive !== true).map(({ nodeId }) => String(nodeId))
  const byText = Map.groupBy(
    warnings.filter((warning) => raftGroupWarning.test(warning)),
    (warning) => warning.replace(raftGroupWarning, '$2'),
  )
  const having = (pattern: RegExp): string[] =>
    [...byText].flatMap(([text, all]) => (pattern.test(text) ? all : []))
  const [stopped, weakened] = [having(noMajority), having(fewerReplicas)]
  const effects = [
    stopped.length > 0 && `No leader, so work waits: ${describeRaftGroups(stopped)}.`,
    weakened.length > 0 && `Still working, with fewer replicas: ${describeRaftGroups(weakened)}.`,
  ].filter((text) => text !== false)
  const tone = stopped.length > 0 ? 'bad' : 'warn'
  const main: Cause = { tone, title: formatCauseTitle(dead, stopped), detail: effects.join(' ') }
  const ofGroups = [...byText]
    .filter(([text]) => !noMajority.test(text) && !fewerReplicas.test(text))
    .map(([text, all]) =>
      all.length > 1 ? `each of ${describeRaftGroups(all)} ${text}` : all.join(),
    )
  const others = warnings.filter(
    (each) => ![raftGroupWarning, deadNodeWarning, pauseWarning].some((p) => p.test(each)),
  )
  return [
    ...(dead.length + effects.length > 0 ? [main] : []),
    ...[...others, ...ofGroups].map(
      (title): Cause => ({ tone: fullDiskWarning.test(title) ? 'bad' : 'warn', title, detail: '' }),
    ),
  ]
}

function formatCauseTitle(dead: readonly string[], stopped: readonly string[]): string {
  if (dead.length === 1) return `node ${dead.join()} does not answer`
  if (dead.length > 1) return `nodes ${new Intl.ListFormat('en-GB').format(dead)} do not answer`
  return stopped.length > 0 ? 'part of the cluster has no leader' : 'replicas are missing'
}

/**
 * Names the Raft groups that the warnings are about, such as `shard 3` or `16 shards and the
 * metadata group`.
 */
function describeRaftGroups(warnings: readonly string[]): string {
  const names = warnings.map((warning) => warning.replace(raftGroupWarning, '$1'))
  const shards = names.filter((name) => name.startsWith('shard'))
  const rest = names.filter((name) => !name.startsWith('shard'))
  return [...(shards.length > 1 ? [plural(shards.length, 'shard')] : shards), ...rest].join(' and ')
}
