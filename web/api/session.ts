// The signed-in user and their roles. If access control is off, every visitor has every role. The
// dashboard uses this only to hide controls. The server enforces the roles on every call.

import type { ServiceDefinitions } from '#proto/messages'
import { get } from './api.ts'
import type { Message } from '../messages.ts'
import type { Route } from '../browser/route.ts'

type Caller = Message<'GetCallerResponse'>
type Role = 'VIEWER' | 'EDITOR' | 'ADMIN' | 'OPERATOR' | 'WORKER'

/** A method of the API, such as `QueueService/UpdateQueue`. */
export type Method = {
  [S in keyof ServiceDefinitions]: `${S}/${keyof Named<ServiceDefinitions[S]> & string}`
}[keyof ServiceDefinitions]
type Named<T> = { [Name in keyof T as string extends Name ? never : Name]: true }

/** The information that a node provides before the user has signed in. */
export interface SignInOptions {
  /** The name of the identity provider, if there is one. */
  readonly provider?: string
  /**
   * The role that each API method requires. It comes from the node, so that the dashboard cannot
   * disagree with the server.
   */
  readonly rules?: Readonly<Partial<Record<Method, MethodRule>>>
}

interface MethodRule {
  /** The required role. If it is absent, every signed-in user may call the method. */
  readonly role?: string
  readonly of: 'namespace' | 'cluster'
}

const rolesByRank: readonly Role[] = ['VIEWER', 'EDITOR', 'ADMIN', 'OPERATOR']

export class Session {
  readonly actor: string
  private readonly grants: NonNullable<Caller['grants']>
  private readonly rules: NonNullable<SignInOptions['rules']>

  constructor({ actor = '', grants = [] }: Caller, { rules = {} }: SignInOptions = {}) {
    this.actor = actor
    this.grants = grants
    this.rules = rules
  }

  /**
   * Returns whether the server would allow the call in `namespace`, or in all namespaces if none is
   * given.
   */
  mayCall(method: Method, namespace?: string): boolean {
    const { role, of } = this.rules[method] ?? { role: 'ROLE_OPERATOR', of: 'cluster' }
    if (role === undefined) return true
    return this.may(role.replace('ROLE_', '') as Role, of === 'cluster' ? undefined : namespace)
  }

  /**
   * Returns whether the user has at least `role` in `namespace`, or cluster-wide if none is given.
   */
  may(role: Role, namespace?: string): boolean {
    return this.grants.some((grant) => {
      if (grant.namespace !== undefined && grant.namespace !== namespace) return false
      const own = (grant.role ?? '').replace('ROLE_', '') as Role
      // The worker role neither includes nor is included in any other.
      if (!rolesByRank.includes(role)) return own === role
      return rolesByRank.indexOf(own) >= rolesByRank.indexOf(role)
    })
  }

  /** The highest role in a namespace, in lower case. */
  roleIn(namespace: string): string | undefined {
    return rolesByRank.findLast((role) => this.may(role, namespace))?.toLowerCase()
  }

  sees(namespace: string): boolean {
    return this.may('VIEWER', namespace)
  }

  /** False for a worker's key, and for a person who has no role yet. */
  get seesAnything(): boolean {
    return this.grants.some(({ role }) => role !== 'ROLE_WORKER')
  }

  /** The namespaces that the grants name explicitly. */
  get namespaces(): string[] {
    return this.grants.flatMap(({ namespace }) => (namespace === undefined ? [] : [namespace]))
  }
}

export async function openSession(options: SignInOptions): Promise<Session> {
  return new Session(await get<'GetCallerResponse'>('/v1/caller'), options)
}

export async function signInOptions(): Promise<SignInOptions> {
  const response = await fetch('auth/options')
  if (!response.ok) throw new Error(`the node answered ${response.status}`)
  return (await response.json()) as SignInOptions
}

export interface PageProps {
  readonly route: Route
  readonly session: Session
}
