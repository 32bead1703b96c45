// Runs the Raft scenario files in testdata/. A section has one command per line, then `----`, then
// the expected output. Running the tests with `REWRITE=1` regenerates the expected output. Read the
// diff before you keep it.
//
//   verbs  nodes, blank, config, campaign, forget, tick, propose, change, read, transfer,
//          unreachable, take, persist, apply, work, deliver, drop, message, settle, cut, heal,
//          crash, restart, compact, snapshot, streamed, status, log, peers
//
// In a command, numbers name nodes and `a=b` is an option. `work` does all that a host does with a
// replica's outputs. `settle` repeats `work` and `deliver` until all replicas are idle, and `settle
// quietly` does so without printing. The files in testdata/ have examples of each verb.

import { assert } from '#base/assert'
import { logIndex, nodeId, type NodeId } from '#base/brand'
import { checkInvariants } from '../invariants.ts'
import type { LocalMessage, MembershipChange } from '../messages.ts'
import type { ProposeResult } from '../node.ts'
import { describePeer, describeStatus } from './describe.ts'
import { readMessage } from './message-line.ts'
import { type Filter, noMembers, ScenarioRaftGroup } from './scenario-raft-group.ts'
import type { Replica } from './simulated-replica.ts'

const allWrites = Number.MAX_SAFE_INTEGER

/** Runs a whole file, and returns its text with the actual output in place of the expected one. */
export function playScenario(text: string): string {
  const player = new Player()
  return playSections(text, (line) => player.run(line))
}

/**
 * Runs each section with `play`. Sections are separated by empty lines, and consist of comments,
 * commands and output.
 */
export function playSections(text: string, play: (line: string) => readonly string[]): string {
  const sections = text.trimEnd().split(/\n\n+/)
  return `${sections.map((section) => playSection(section, play)).join('\n\n')}\n`
}

function playSection(section: string, play: (line: string) => readonly string[]): string {
  const lines = section.split('\n')
  const end = lines.indexOf('----')
  const head = end < 0 ? lines : lines.slice(0, end)
  const commands = head.filter((line) => line !== '' && !line.startsWith('#'))
  if (commands.length === 0) return section
  const output = commands.flatMap(play)
  const shown = output.length === 0 ? ['ok'] : output
  return [...head, '----', ...shown].join('\n')
}

export interface Command {
  readonly numbers: readonly number[]
  readonly words: readonly string[]
  readonly options: ReadonlyMap<string, string>
}

type Verb = (command: Command) => readonly string[]

export function parseLine(line: string): { readonly verb: string; readonly command: Command } {
  const [verb = '', ...rest] = line.split(' ').filter((word) => word !== '')
  const numbers: number[] = []
  const words: string[] = []
  const options = new Map<string, string>()
  for (const word of rest) {
    const equals = word.indexOf('=')
    if (/^\d+$/.test(word)) numbers.push(Number(word))
    else if (equals > 0) options.set(word.slice(0, equals), word.slice(equals + 1))
    else words.push(word)
  }
  return { verb, command: { numbers, words, options } }
}

class Player {
  readonly #group = new ScenarioRaftGroup()
  readonly #requestNames = new Map<string, string>()

  run(line: string): readonly string[] {
    const { verb, command } = parseLine(line)
    const play = this.#verbs[verb]
    assert(play !== undefined, `a scenario knows its verbs: ${line}`)
    const output = play(command)
    for (const { isUp, node } of this.#group.replicas) if (isUp) checkInvariants(node)
    return output.map((text) => this.#nameRequests(text))
  }

  /** Replaces the large random request ids by readable names: r1, r2 and so on. */
  #nameRequests(text: string): string {
    return text.replace(/(request=|read )(\d+)/g, (_, before: string, id: string) => {
      const name = this.#requestNames.get(id) ?? `r${this.#requestNames.size + 1}`
      this.#requestNames.set(id, name)
      return before + name
    })
  }

  readonly #verbs: Readonly<Record<string, Verb>> = {
    // Commands that set up, stop and restart replicas.
    config: ({ options }) => this.#configure(options),
    nodes: (command) => this.#start(command),
    blank: ({ numbers }) => {
      const nothing = { membership: noMembers, logTerms: [], currentTerm: 0 }
      for (const id of numbers) this.#group.create({ id, ...nothing })
      return []
    },
    crash: ({ numbers }) => this.#forEachReplica(numbers, (replica) => replica.crash()),
    restart: ({ numbers }) =>
      this.#forEachReplica(numbers, (replica) => this.#group.restart(replica)),
    // Commands that give an input to a replica.
    campaign: ({ numbers }) => this.#step(numbers, { type: 'Campaign' }),
    forget: ({ numbers }) => this.#step(numbers, { type: 'ForgetLeader' }),
    tick: ({ numbers: [id = 0, times = 1] }) => {
      for (let i = 0; i < times; i++) this.#step([id], { type: 'Tick' })
      return []
    },
    propose: ({ numbers, words }) => this.#propose(numbers[0], words.join(' ')),
    change: (command) => this.#change(command),
    read: ({ numbers }) => numbers.map((id) => this.#read(this.#group.at(id))),
    transfer: ({ numbers: [from = 0, to = 0] }) =>
      this.#step([from], { type: 'TransferLeadership', target: nodeId(to) }),
    unreachable: ({ numbers: [at = 0, peer = 0] }) =>
      this.#step([at], { type: 'Unreachable', peer: nodeId(peer) }),
    // Commands that process a replica's outputs, as the host would.
    take: ({ numbers }) => numbers.flatMap((id) => this.#group.take(this.#group.at(id))),
    persist: ({ numbers: [id, count = allWrites] }) =>
      this.#group.persist(this.#group.at(id), count),
    apply: ({ numbers }) => numbers.flatMap((id) => this.#group.apply(this.#group.at(id))),
    work: ({ numbers }) => numbers.flatMap((id) => this.#group.work(this.#group.at(id))),
    compact: ({ numbers: [id, index = 0] }) => {
      const replica = this.#group.at(id)
      replica.flush()
      replica.compact(logIndex(index))
      return []
    },
    snapshot: ({ numbers: [from, to = 0], words }) => {
      const end = words.includes('failed') ? 'lost' : words.includes('open') ? 'open' : 'delivered'
      return this.#group.stream(this.#group.at(from), to, end)
    },
    streamed: ({ numbers: [from, to = 0] }) => {
      this.#group.streamEnded(this.#group.at(from), to, true)
      return []
    },
    // Commands that control the network.
    deliver: (command) => {
      const { words } = command
      const how = { reversed: words.includes('reversed'), again: words.includes('again') }
      return this.#group.deliver(parseFilter(command), how)
    },
    drop: (command) => this.#group.drop(parseFilter(command)),
    message: (command) => this.#injectMessage(command),
    settle: ({ words }) => {
      const lines = this.#group.settle()
      return words.includes('quietly') ? [] : lines
    },
    cut: ({ numbers: [a = 0, ...others], words }) => {
      for (const b of others) {
        this.#group.cut(a, b)
        if (!words.includes('one-way')) this.#group.cut(b, a)
      }
      return []
    },
    heal: () => {
      this.#group.heal()
      return []
    },
    // Commands that print state.
    status: ({ numbers }) =>
      this.#selectReplicas(numbers).map(({ node }) => describeStatus(node.status())),
    log: ({ numbers }) => this.#selectReplicas(numbers).map((replica) => describeLog(replica)),
    peers: ({ numbers }) => this.#group.at(numbers[0]).node.status().peers.map(describePeer),
  }

  #configure(options: ReadonlyMap<string, string>): readonly string[] {
    const changed: Record<string, number | boolean> = {}
    for (const [name, value] of options) {
      assert(name in this.#group.config, `no option is called ${name}`)
      changed[name] = value === 'on' ? true : value === 'off' ? false : Number(value)
    }
    this.#group.config = { ...this.#group.config, ...changed }
    return []
  }

  /**
   * Creates the replicas for `nodes 1 2 3 [voters=1,2] [learners=4] [term=8] [logs=1:1,1,4/2:1,1]`.
   * By default every node that is not a learner is a voter. `logs` gives, for each node, the term
   * of each entry in its log.
   */
  #start({ numbers, options }: Command): readonly string[] {
    const learners = parseNodeIds(options.get('learners'))
    const others = numbers.map(nodeId).filter((id) => !learners.includes(id))
    const voters = options.has('voters') ? parseNodeIds(options.get('voters')) : others
    const logs = new Map<number, readonly number[]>()
    for (const log of (options.get('logs') ?? '').split('/')) {
      const [id, terms = ''] = log.split(':')
      logs.set(Number(id), terms === '' ? [] : terms.split(',').map(Number))
    }
    for (const id of numbers) {
      const logTerms = logs.get(id) ?? []
      const currentTerm = Math.max(Number(options.get('term') ?? 0), ...logTerms)
      const membership = { ...noMembers, voters, learners }
      this.#group.create({ id, membership, logTerms, currentTerm })
    }
    return []
  }

  #selectReplicas(numbers: readonly number[]): readonly Replica[] {
    if (numbers.length > 0) return numbers.map((id) => this.#group.at(id))
    return this.#group.replicas.filter(({ isUp }) => isUp)
  }

  #forEachReplica(numbers: readonly number[], act: (replica: Replica) => void): readonly string[] {
    for (const id of numbers) act(this.#group.at(id))
    return []
  }

  /** Injects a message that no replica needs to have sent: `message 1 2 Heartbeat term=3`. */
  #injectMessage({
    numbers: [from = 0, to = 0],
    words: [type = ''],
    options,
  }: Command): readonly [] {
    const message = readMessage({ from: nodeId(from), to: nodeId(to), type, options })
    this.#group.at(to).node.step(message)
    return []
  }

  #step(numbers: readonly number[], message: LocalMessage): readonly string[] {
    return this.#forEachReplica(numbers, ({ node }) => node.step(message))
  }

  #propose(id: number | undefined, text: string): readonly string[] {
    return [describeResult(this.#group.at(id).node.propose(new TextEncoder().encode(text)))]
  }

  #change(command: Command): readonly string[] {
    const { node } = this.#group.at(command.numbers[0])
    return [describeResult(node.proposeMembership(parseChange(command)))]
  }

  #read({ node }: Replica): string {
    const result = node.readIndex()
    return result.ok ? `read ${result.requestId}` : `refused ${result.reason}`
  }
}

/**
 * Parses `voter=4,5 learner=6 remove=1 [jointImplicit|jointExplicit]`. A change that names no node
 * leaves the joint state.
 */
export function parseChange({ words, options }: Command): MembershipChange {
  const changes: MembershipChange['changes'][number][] = []
  for (const node of parseNodeIds(options.get('voter'))) changes.push({ node, action: 'addVoter' })
  for (const node of parseNodeIds(options.get('learner')))
    changes.push({ node, action: 'addLearner' })
  for (const node of parseNodeIds(options.get('remove'))) changes.push({ node, action: 'remove' })
  const transition = (['jointImplicit', 'jointExplicit'] as const).find((t) => words.includes(t))
  return { changes, transition: transition ?? 'auto' }
}

export function parseNodeIds(text: string | undefined): readonly NodeId[] {
  return text === undefined ? [] : text.split(',').map((id) => nodeId(Number(id)))
}

/**
 * Parses `2 [from=1] [type=Heartbeat] [first]`, which selects the messages in flight to the given
 * nodes, or only the first of them.
 */
function parseFilter({ numbers, words, options }: Command): Filter {
  const from = options.get('from')
  const type = options.get('type')
  return {
    to: numbers,
    countMax: words.includes('first') ? 1 : Number.MAX_SAFE_INTEGER,
    ...(from === undefined ? {} : { from: Number(from) }),
    ...(type === undefined ? {} : { type }),
  }
}

function describeResult(result: ProposeResult): string {
  if (result.ok) return `entry ${result.index}/${result.term}`
  return `refused ${result.reason}, leader ${result.leader}`
}

function describeLog({ id, node }: Replica): string {
  const terms: string[] = []
  for (let at = Number(node.firstIndex); at <= node.lastIndex; at++) {
    terms.push(String(node.termAt(logIndex(at))))
  }
  const begin = node.firstIndex > 1 ? `after ${node.firstIndex - 1}: ` : ''
  return `${id}: ${begin}terms ${terms.join(' ')} commit=${node.committed}`
}
