// The Raft consensus core: one replica of one Raft group, as a pure state machine.
//
// The core has no disk, network, clock or timer. The caller feeds it inputs and carries out its
// outputs, so the same inputs always give the same run. raft/host is that caller in production.
//
// Create a replica with `createRaftNode(config, restored)`. `restored` is the content of the disk,
// or zeros and the first membership for a new Raft group. Use a new `config.seed` after every
// restart.
//
// The inputs are `step(message)` for a peer's message, `step({ type: 'Tick' })` at a fixed
// interval, `propose`, `proposeMembership` and `readIndex`. After any number of them, drain it:
//
//   while (node.hasOutput()) {
//     const output = node.takeOutput()
//     send(output.sendNow)                             // promises nothing about this disk
//     writeAndSync(output.hardState, output.entries)   // one atomic write
//     if (output.persistMark) node.persisted(output.persistMark)
//     send(output.sendAfterPersist)                    // votes and acknowledgements
//     for (const entry of output.committed) {
//       apply(entry)
//       node.appliedTo(entry.index)                    // a membership change takes effect here
//     }
//   }
//
// The caller may keep stepping while a write is in flight. output.ts has the exact ordering
// contract, and the handling of snapshots, which this loop leaves out.
//
// An accepted proposal is not committed yet. It succeeded if the entry applied at its index has its
// term; another term means that a later leader replaced it. A read may be served once its id is in
// `output.readStates` and that index is applied. When the state machine is durable up to an index,
// `compact(index)` frees the log. Messages may be lost, duplicated or reordered.
//
// To read the code, start at raft.ts, then terms.ts and the table in handlers.ts. Comments cite
// sections of the extended Raft paper ("paper 5.3") and of Ongaro's thesis ("thesis 9.6").
// PITFALL-n is a class of bugs known from other Raft systems (raft/core/conformance.md).

export { defaultRaftConfig, type RaftConfig } from './config.ts'
export { checkInvariants } from './invariants.ts'
export { members, planChange } from './membership.ts'
export { decodeMembershipEntry, encodeMembershipEntry } from './membership-codec.ts'
export type * from './messages.ts'
export type * from './node.ts'
export type * from './output.ts'
export { createRaftNode } from './raft.ts'
export type * from './types.ts'
