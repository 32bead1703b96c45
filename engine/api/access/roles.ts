// The roles of access control. request/method-table.ts says which one each method needs.

import type { Grant, Role } from '../request/context.ts'

/** The roles in ascending order. Each role includes the permissions of the roles before it. */
const roleHierarchy: readonly Role[] = ['ROLE_VIEWER', 'ROLE_EDITOR', 'ROLE_ADMIN', 'ROLE_OPERATOR']

/**
 * Returns whether a grant gives the needed role in a namespace. An undefined namespace means that
 * the role is needed cluster-wide.
 */
export function grantsRole(grant: Grant, needed: Role, namespace: string | undefined): boolean {
  if (grant.namespace !== '' && grant.namespace !== namespace) return false
  // The worker role neither includes nor is included in any other.
  if (needed === 'ROLE_WORKER') return grant.role === needed
  return roleHierarchy.indexOf(grant.role as Role) >= roleHierarchy.indexOf(needed)
}
