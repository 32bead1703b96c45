// The exports of the multi-Raft host.

export type { RaftGroupHandle } from './handle.ts'
export { createHost, type Host, type HostStats } from './host.ts'
export type { ProposalOutcome, ReadOutcome } from './pending.ts'
