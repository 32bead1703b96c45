// Form fields for grants, which give a role in a namespace. They use schedctl's syntax:
// `shop=editor` for one namespace, or just `viewer` for all namespaces.

import type { Field, Values } from '#web/controls/form'
import { formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import { type Codec, codecs, type Setting } from '#web/resources/setting'
import type { PageProps } from '#web/api/session'

type Grant = Message<'Grant'>

export const grantsCodec = {
  show: (grants: readonly Grant[]): string =>
    grants
      .map(
        ({ namespace, role }) => `${namespace ? `${namespace}=` : ''}${formatEnum(role, 'ROLE')}`,
      )
      .join(', '),
  read: (text: string): Grant[] =>
    codecs.list.read(text).map((written) => {
      const [, namespace = '', role = ''] = /^(?:(.+)=)?(.*)$/.exec(written) ?? []
      return { namespace, role: `ROLE_${role.toUpperCase()}` } as Grant
    }),
  words: codecs.list.words,
} satisfies Codec

export const grantsSetting: Setting = {
  name: 'grants',
  label: 'Roles',
  option: 'grant',
  codec: grantsCodec,
  isRequired: true,
  help: 'Such as shop=editor, crm=viewer. A role without a namespace applies to all.',
}

export function grantsText(grants: readonly Grant[] = []): string {
  const each = grants.map(
    ({ namespace, role }) => `${formatEnum(role, 'ROLE')} in ${namespace || 'all'}`,
  )
  return each.join(', ') || 'none'
}

const roles = [
  ['viewer', 'Viewer: reads, but no payloads'],
  ['editor', 'Editor: also changes tasks and schedules'],
  ['admin', 'Admin: also queues, secrets and keys'],
  ['worker', 'Worker: only takes tasks'],
] as const

/**
 * Returns the fields that choose a grant. They offer only the roles and namespaces that the user
 * may grant, because nobody can give more than they have (ACCESS-3).
 */
export function grantFields({ session }: PageProps, namespaces: readonly string[]): Field[] {
  const operator = ['operator', 'Operator: also the cluster and namespaces'] as const
  const own = [...new Set(namespaces)].filter((name) => session.may('ADMIN', name))
  const choices = [...own, ...(session.may('ADMIN') ? [['', 'All namespaces'] as const] : [])]
  return [
    {
      name: 'role',
      label: 'Role',
      choices: session.may('OPERATOR') ? [...roles, operator] : roles,
    },
    { name: 'namespace', label: 'In', choices, isFor: ({ role }) => role !== 'operator' },
  ]
}

/** Formats the values of `grantFields` as a grant, such as `shop=editor`. */
export function formatChosenGrant({ role = '', namespace = '' }: Values): string {
  return namespace === '' || role === 'operator' ? role : `${namespace}=${role}`
}

/**
 * Adds a grant such as `shop=viewer`. It takes the place of the role in the same namespace, because
 * the higher of two would go on applying. A worker's role stands beside the others.
 */
export function withGrant(grants: readonly Grant[], written: string): string {
  const [added = {}] = grantsCodec.read(written)
  const placeOf = ({ namespace = '', role }: Grant): string =>
    `${namespace} ${role === 'ROLE_WORKER'}`
  return grantsCodec.show([...grants.filter((one) => placeOf(one) !== placeOf(added)), added])
}
