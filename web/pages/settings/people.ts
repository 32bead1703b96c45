// The settings card that gives roles to subjects. A subject is the identity of a single sign-on
// user, a JWT or a client certificate.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { Action, card, empty, loaded, table } from '#web/controls/controls'
import { FormButton, type FormProps, type Values } from '#web/controls/form'
import type { Message } from '#web/messages'
import { useNamespaces } from '#web/api/namespaces'
import { assertUnchanged, EditButton } from '#web/resources/edit'
import type { Editable } from '#web/resources/kind'
import { listAll, useList } from '#web/resources/resource-list'
import { toFormValues } from '#web/resources/setting'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import {
  grantFields,
  formatChosenGrant,
  grantsCodec,
  grantsSetting,
  grantsText,
  withGrant,
} from './grants.ts'

type Person = Message<'SubjectGrants'>

export function People(props: PageProps): ComponentChildren {
  const live = useList<Person>('/v1/subjects', 'subjects')
  const namespaces = [props.route.namespace, ...useNamespaces(props.session)]
  const none = empty(
    'Nobody has a role',
    'For people who use single sign-on, and for JWTs and client certificates.',
  )
  const buttons = (person: Person): ComponentChildren => [
    h(EditButton<Person>, { of: makePersonEditable(person), isQuiet: true }),
    removeButton(person),
  ]
  const form = buildGrantForm(props, namespaces, live.value ?? [])
  return card(
    { title: 'People', actions: h(FormButton, { label: 'Give a role', form }) },
    loaded(live, (people) =>
      table(people, { keyOf: ({ subject }) => subject, none }, [
        { title: 'Subject', isLong: true, cell: ({ subject }) => subject },
        { title: 'Roles', isLong: true, cell: ({ grants }) => grantsText(grants) },
        { title: '', isActions: true, cell: buttons },
      ]),
    ),
  )
}

function setGrants(subject: string, written: string, requestId: string): Promise<unknown> {
  const grants = grantsCodec.read(written)
  return post(path`/v1/subjects/${subject}:setGrants`, { grants, requestId })
}

const buildSetCommand = (subject: string, written: string): string =>
  schedctl('subject set', [subject], { grant: grantsCodec.words(written) })

const readPeople = (): Promise<Person[]> => listAll('/v1/subjects', 'subjects')

function makePersonEditable(resource: Person): Editable<Person> {
  const { subject = '' } = resource
  const settings = [grantsSetting]
  const of: Editable<Person> = {
    name: subject,
    settings,
    resource,
    valuesOf: (one) => toFormValues(settings, one),
    reread: async () => (await readPeople()).find((one) => one.subject === subject) ?? { subject },
    async save(change, requestId) {
      await assertUnchanged(of, change)
      return await setGrants(subject, change.values['grants'] ?? '', requestId)
    },
    command: ({ values }) => buildSetCommand(subject, values['grants'] ?? ''),
  }
  return of
}

function removeButton({ subject = '', grants }: Person): ComponentChildren {
  return h(Action, {
    label: 'Remove',
    name: `Remove ${subject}`,
    isDangerous: true,
    isQuiet: true,
    question: `${subject} loses these roles at once: ${grantsText(grants)}.`,
    command: buildSetCommand(subject, ''),
    act: (requestId) => setGrants(subject, '', requestId).then(() => `Removed ${subject}.`),
  })
}

function buildGrantForm(
  props: PageProps,
  namespaces: readonly string[],
  shown: readonly Person[],
): Omit<FormProps, 'close'> {
  const subjectIn = ({ subject = '' }: Values): string => subject.trim()
  const grantsOf = (values: Values, people: readonly Person[]) =>
    people.find(({ subject }) => subject === subjectIn(values))?.grants ?? []
  // The call replaces all of the subject's roles, so it has to include those that stay.
  const allRoles = (values: Values, people: readonly Person[]): string =>
    withGrant(grantsOf(values, people), formatChosenGrant(values))
  const describe = (_: string, values: Values): string => {
    const [now, next] = [grantsOf(values, shown), grantsCodec.read(allRoles(values, shown))]
    return now.length === 0
      ? ''
      : `Roles now: ${grantsText(now)}.\nAfter saving: ${grantsText(next)}.`
  }
  const help = 'As the provider or the certificate names them. They see it after signing in.'
  return {
    title: 'Give a role',
    button: 'Save',
    initial: { role: 'viewer', namespace: props.route.namespace },
    fields: [
      { name: 'subject', label: 'Subject', help, describe, isRequired: true },
      ...grantFields(props, namespaces),
    ],
    command: (values) => buildSetCommand(subjectIn(values) || 'SUBJECT', allRoles(values, shown)),
    async send(values, requestId) {
      await setGrants(subjectIn(values), allRoles(values, await readPeople()), requestId)
      return `Saved ${subjectIn(values)}.`
    },
  }
}
