// Tells the directory what became of replicas that are to go: the leader of a group that one is no
// member any more, so that its node may throw it away; then that node, that it has.
// Owns: the telling.  Does not: change members (membership-driver.ts), or throw anything away
// (replica-manager.ts).
//   TOPOLOGY-9. Told only when the members of the group are those that are wanted, and committed.

import type { GroupId, NodeId } from '#base/brand'
import type { MetadataCommand, MetadataOutcome } from '../metadata/metadata-machine.ts'
import type { LeavingReplica, MoveCommand } from '../metadata/moves.ts'

const tellTimeoutMs = 3_000

export interface DeparturesOptions {
  readonly self: NodeId
  readonly leaving: () => readonly LeavingReplica[]
  readonly propose: (command: MetadataCommand, timeoutMs: number) => Promise<MetadataOutcome>
}

export class Departures {
  private readonly o: DeparturesOptions
  private readonly telling = new Set<string>()

  constructor(options: DeparturesOptions) {
    this.o = options
  }

  /** This node leads the group, and all is there as its directory wants it. */
  settled(group: GroupId): void {
    for (const { hasLeft, ...place } of this.o.leaving()) {
      if (place.group === group && hasLeft !== true) this.tell({ type: 'ReplicaLeft', ...place })
    }
  }

  /** `isHere`: a replica of the group runs on this node. */
  look(isHere: (group: number) => boolean): void {
    for (const { hasLeft, ...place } of this.o.leaving()) {
      const isOurs = place.node === this.o.self && hasLeft === true
      if (isOurs && !isHere(place.group)) this.tell({ type: 'ReplicaGone', ...place })
    }
  }

  private tell(command: MoveCommand & { readonly type: 'ReplicaLeft' | 'ReplicaGone' }): void {
    const name = `${command.type} ${command.group} ${command.node}`
    if (this.telling.has(name)) return
    this.telling.add(name)
    this.o
      .propose(command, tellTimeoutMs)
      .catch(() => {
        // It is told again at the next look.
      })
      .finally(() => this.telling.delete(name))
  }
}
