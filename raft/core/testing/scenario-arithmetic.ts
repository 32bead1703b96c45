// Runs the scenario files in testdata/arithmetic/, which test membership changes and quorums
// without any replica. The files contain the expected results. These are the commands:
//
//   begin voters=1,2,3 [learners=4]          sets the initial membership
//   change voter=4 remove=1 [jointExplicit]  changes it; without nodes, leaves the joint state
//   index voters=1,2 [outgoing=3] 1:5 2:7    prints the largest index that a quorum has reached
//   vote voters=1,2 [outgoing=3] 1:yes 2:no  prints the result of the votes so far

import { nodeId } from '#base/brand'
import { assertMembership, planChange } from '../membership.ts'
import { quorumIndex, voteResult, type Voters } from '../quorum.ts'
import type { Membership } from '../types.ts'
import { describeMembership } from './describe.ts'
import { noMembers } from './scenario-raft-group.ts'
import {
  parseChange,
  type Command,
  parseNodeIds,
  parseLine,
  playSections,
} from './scenario-player.ts'

export function playArithmetic(text: string): string {
  let current: Membership = noMembers
  return playSections(text, (line) => {
    const { verb, command } = parseLine(line)
    switch (verb) {
      case 'begin': {
        const voters = parseNodeIds(command.options.get('voters'))
        const learners = parseNodeIds(command.options.get('learners'))
        current = { ...noMembers, voters, learners }
        return [describeMembership(current)]
      }
      case 'change': {
        const plan = planChange(current, parseChange(command))
        if (!plan.ok) return [`refused ${plan.reason}`]
        assertMembership(plan.next)
        current = plan.next
        return [describeMembership(current)]
      }
      case 'index': {
        const reached = parseAnswers(command)
        const index = quorumIndex(parseVoters(command), (node) => Number(reached.get(node) ?? 0))
        return [index === Number.MAX_SAFE_INTEGER ? 'anything' : String(index)]
      }
      case 'vote': {
        const answers = parseAnswers(command)
        const said = (node: number): boolean | undefined =>
          answers.has(node) ? answers.get(node) === 'yes' : undefined
        return [voteResult(parseVoters(command), said)]
      }
      default:
        throw new Error(`arithmetic has no verb for: ${line}`)
    }
  })
}

function parseVoters({ options }: Command): Voters {
  const voters = parseNodeIds(options.get('voters'))
  return { voters, votersOutgoing: parseNodeIds(options.get('outgoing')) }
}

/** Parses words such as `1:5`, which means that node 1 answers 5. */
function parseAnswers({ words }: Command): ReadonlyMap<number, string> {
  return new Map(
    words.map((word) => {
      const [node, answer = ''] = word.split(':')
      return [nodeId(Number(node)), answer]
    }),
  )
}
