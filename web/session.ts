// The signed-in user and their roles. Without access control, every visitor has every role.
// Does not: enforce anything; the cluster checks each call.

import { get } from './api.ts'
import type { Message } from './messages.ts'
import type { Route } from './route.ts'

type Caller = Message<'GetCallerResponse'>
type Role = 'VIEWER' | 'EDITOR' | 'ADMIN' | 'OPERATOR'

const ladder: readonly Role[] = ['VIEWER', 'EDITOR', 'ADMIN', 'OPERATOR']

export class Session {
  readonly actor: string
  private readonly grants: NonNullable<Caller['grants']>

  constructor({ actor = '', grants = [] }: Caller) {
    this.actor = actor
    this.grants = grants
  }

  /** Without a namespace: whether the role covers all namespaces and the cluster. */
  may(role: Role, namespace?: string): boolean {
    return this.grants.some((grant) => {
      if (grant.namespace !== undefined && grant.namespace !== namespace) return false
      const own = (grant.role ?? '').replace('ROLE_', '') as Role
      return ladder.indexOf(own) >= ladder.indexOf(role)
    })
  }

  sees(namespace: string): boolean {
    return this.may('VIEWER', namespace)
  }

  /** The namespaces that the grants name explicitly. */
  get namespaces(): string[] {
    return this.grants.flatMap(({ namespace }) => (namespace === undefined ? [] : [namespace]))
  }
}

export async function openSession(): Promise<Session> {
  return new Session(await get<'GetCallerResponse'>('/v1/caller'))
}

export interface PageProps {
  readonly route: Route
  readonly session: Session
}
