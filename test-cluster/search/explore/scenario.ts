// Formats a counterexample from the model checker as a script for
// raft/core/testing/scenario-player.ts. Once the bug is fixed, the script can be kept in
// raft/core/testdata as a regression test.

import type { Counterexample } from './explorer.ts'
import { decodeInput } from './inputs.ts'
import type { MessageTable } from './message-table.ts'
import type { Core } from './open-core.ts'
import type { Scope } from './scope.ts'

export interface FormatContext {
  readonly scope: Scope
  readonly messages: MessageTable
  readonly lines: Core['lines']
}

export function formatScenario(found: Counterexample, words: FormatContext): string {
  const { scope } = words
  const onOff = (flag: boolean): string => (flag ? 'on' : 'off')
  const lines = [
    `# ${found.message}`,
    '',
    `config preVote=${onOff(scope.preVote)} checkQuorum=${onOff(scope.checkQuorum)}`,
    `nodes ${scope.voters.join(' ')}`,
    ...(scope.blank.length === 0 ? [] : [`blank ${scope.blank.join(' ')}`]),
    'log',
    '',
    ...found.steps.flatMap((step) => formatStep(step, words)),
    'log',
    'status',
  ]
  return `${lines.join('\n')}\n`
}

function formatStep(
  { node, input }: { readonly node: number; readonly input: number },
  { scope, messages, lines }: FormatContext,
): readonly string[] {
  const { kind, argument, cut } = decodeInput(input)
  const crash = [`crash ${node}`, `restart ${node}`]
  switch (kind) {
    case 'deliver':
      return appendHostWork(
        node,
        cut,
        scope,
        `message ${lines.formatMessageLine(messages.at(argument))}`,
      )
    case 'campaign':
    case 'forget':
    case 'read':
      return appendHostWork(node, cut, scope, `${kind} ${node}`)
    case 'tick':
      return appendHostWork(node, cut, scope, `tick ${node} 1`)
    case 'propose':
      return appendHostWork(
        node,
        cut,
        scope,
        `propose ${node} ${String.fromCharCode(97 + argument)}`,
      )
    case 'change':
      return appendHostWork(node, cut, scope, `change ${node} ${formatChange(scope, argument)}`)
    case 'persist':
      return [`persist ${node} 1`, `take ${node}`, `apply ${node}`]
    case 'crash':
      return crash
    case 'compact':
      return [`compact ${node} 99`]
    case 'snapshot':
      return [`snapshot ${node} ${argument}`]
    case 'flush':
    case 'recall':
      return [`# node ${node}: ${kind}`]
  }
}

/** Returns `line` followed by the host's work for that input, up to the crash if there is one. */
function appendHostWork(node: number, cut: number, scope: Scope, line: string): readonly string[] {
  const crash = [`crash ${node}`, `restart ${node}`]
  if (scope.writing === 'async') return [line, `take ${node}`, `apply ${node}`]
  if (cut === 0) return [line, `work ${node}`]
  const writes = Array.from(
    { length: cut - 1 },
    () => `persist ${node}\napply ${node}\ntake ${node}`,
  )
  return [line, `take ${node}`, ...writes, ...crash]
}

function formatChange(scope: Scope, at: number): string {
  const { voter, remove, transition } = scope.changes[at] ?? { transition: 'auto' }
  const words = [
    ...(voter === undefined ? [] : [`voter=${voter.join(',')}`]),
    ...(remove === undefined ? [] : [`remove=${remove.join(',')}`]),
    ...(transition === 'auto' ? [] : [transition]),
  ]
  return words.join(' ')
}
