// The public exports of `@schedd/client/receiver`, which does not load gRPC.

export type { Answer } from './answer.ts'
export type { AwaitedCounts, Delivery } from './delivery.ts'
export type { FetchHandler, NodeHandler } from './http-adapters.ts'
export type { HeaderSource } from './headers.ts'
export * from './leased-store.ts'
export * from './memory-store.ts'
export type { PostgresClient } from './postgres-client.ts'
export * from './postgres-store.ts'
export * from './receiver.ts'
export * from './redis-store.ts'
export {
  createVerifier,
  SignatureError,
  type SignatureFault,
  type VerifiedWebhook,
  type VerifierOptions,
  type Verify,
} from './signature.ts'
export type { Claim, DedupeStore, Done, Result } from './store.ts'
