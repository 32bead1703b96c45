// The exports of the multi-Raft host.

export { createHost, type GroupHandle, type Host, type HostStats } from './host.ts'
export type { ProposalOutcome, ReadOutcome } from './pending.ts'
