// Private words that the field has a term for. They are refused in file names, identifiers,
// comments and messages, so that a search for the field's term finds the code.
// Owns: the list.  Does not: define the terms (docs/internals/glossary.md).

import type { Finding, TextFile } from './tree.ts'

type Term = readonly [refused: string, instead: string, where?: RegExp]

const server = /^(engine|raft|storage)\//

const terms: readonly Term[] = [
  ["leader'?s'? word", 'leader-reported group status'],
  ['farewells?', 'removal tombstone'],
  ['heed(s|ed|ing)?', 'obey, honour; pause barrier'],
  ['leaps', 'clock jumps'],
  ['patience', 'timeout'],
  ['told task', 'task view'],
  ['(?<!pager )dut(y|ies)', 'leader scheduler'],
  ['desks?', 'worker matcher, work stealing, handler'],
  ['surplus', 'work stealing, backlog'],
  ['bank', 'distributed rate limiter', server],
  ['gates?', 'circuit breaker, start condition', /^engine\//],
  ['shut(?! (\\w+ )?down)', 'open (of a circuit breaker), closed', /^engine\//],
  ['strikes?', 'failure', /^engine\//],
  ['burdens?', 'limited resource'],
  ['pulses?', 'wakeup scheduler'],
  ['spots?', 'queue position'],
  ['line up|broker line', 'enqueue, fair queue, publish queue'],
  ['request marks?', 'idempotency record'],
  ['undone attempts?', 'released attempt'],
  ['kept clock', 'quorum-bounded clock'],
  ['news', 'new fields, updates', server],
  ['succession|heirs?', 'fast failover, transfer target'],
  ['roll call(s|er)?', 'durable-end marker'],
  ['far ends?', 'peer identity'],
  ['shipments?', 'pending publish'],
  [
    "directory('s)? (group|state|leader|command|part|event)s?|(leader of|leads) the directory",
    'metadata group',
  ],
  ['facets?', 'secondary index term or entry'],
  ['facts|fact sheet', 'records, node metadata, status report', server],
  ['puts? aside|condemn(s|ed)?', 'quarantined, lost'],
  ['who did what', 'audit log'],
  ['(re|un)seal(s|ed)?', 're-encrypt, decrypt'],
  ['certified', 'mutual TLS'],
  ['(?<!thundering )herds?', 'burst'],
  ['lateness', 'dispatch delay'],
  ['planted bugs?', 'mutant, mutation test'],
  ['storms?|weather', 'fault phase, network faults'],
  ['worlds?', 'simulation run', /^test-cluster\//],
  ['doors?', 'port, client, store or environment'],
  ['miser(y|ies)', 'faults'],
  ['(?<!third )part(y|ies)', 'node, client, peer', /^(test-cluster|bench)\//],
  ['upkeep', 'maintenance'],
  ['winds? down', 'graceful shutdown'],
]

const patterns = terms.map(([refused, instead, where]) => {
  return { pattern: new RegExp(`\\b(?:${refused})\\b`), instead, where }
})

/**
 * Names that a release has published or stored cannot change. Each is matched as a whole word.
 * A plain word is exempted on its line instead, by the comment `released name`.
 */
const releasedNames: readonly string[] = [
  'ResealSecrets(Request|Response)?',
  'resealed_count',
  'secrets:reseal',
  'secret reseal',
  'surplus_shards',
  'surplusShards',
  'latenessMs',
  'facts.json',
  'roll-call',
  'clients: certified',
  '(?<=`)certified(?=`)',
]

const released = new RegExp(`\\b(?:${releasedNames.join('|')})\\b`, 'g')

export function checkVocabulary({ path, text }: TextFile): Finding[] {
  const applicable = patterns.filter(({ where }) => where?.test(path) ?? true)
  return [path, ...text.split('\n')].flatMap((line, at) => {
    if (line.includes('released name')) return []
    const words = wordsOf(line.replace(released, ''))
    return applicable.flatMap(({ pattern, instead }) => {
      const found = pattern.exec(words)?.[0]
      if (found === undefined) return []
      return [{ path, line: Math.max(1, at), message: `'${found}': say ${instead}` }]
    })
  })
}

/** Splits camelCase, kebab-case and snake_case, so that one pattern covers names and prose. */
function wordsOf(line: string): string {
  return line
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replace(/[-_]/g, ' ')
    .toLowerCase()
}
