// The settings card that lists, creates and verifies backups. Restoring is done offline, so the
// dashboard does not offer it.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { Outcome } from '#web/api/actions'
import { ApiError, path, post } from '#web/api/api'
import {
  Action,
  card,
  empty,
  absoluteTime,
  loaded,
  pill,
  table,
  relativeTime,
} from '#web/controls/controls'
import { FormButton, type FormProps } from '#web/controls/form'
import { bytes } from '#web/text/format'
import type { Message } from '#web/messages'
import { searchField } from '#web/controls/paged'
import { withDescription, listAll, useFresh } from '#web/resources/resource-list'
import { useKeptInput } from '#web/browser/kept-input'
import { go, linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'

type Backup = Message<'Backup'>

const at = '/v1/cluster/backups'
const places = 'A directory that every node can write, or s3://BUCKET/PREFIX.'

/**
 * Lists the backups at a location. `backups` is undefined if no location is given or configured.
 */
async function listBackups(location: string): Promise<{ readonly backups?: Backup[] }> {
  try {
    return { backups: await listAll<Backup>(at, 'backups', { location }) }
  } catch (error) {
    // A configured location that cannot be read is refused for the same field.
    const isNowhere = error instanceof ApiError && error.message.includes('without backup.location')
    if (isNowhere) return {}
    throw error
  }
}

/** Returns the location in the URL. The tab's link has none, so it brings back the last one. */
function useLocation(route: Route): string {
  const given = route.query['location'] ?? ''
  const [last, setLast] = useKeptInput('backup location', '')
  const isOpening = useRef(true)
  useEffect(() => {
    const isRestored = isOpening.current && given === '' && last !== ''
    isOpening.current = false
    if (isRestored) location.replace(linkTo(route, { id: route.id, query: { location: last } }))
    else setLast(() => given)
  }, [given])
  return given
}

export function Backups({ route, session }: PageProps): ComponentChildren {
  const location = useLocation(route)
  // Poll rarely, because the server reads every backup's manifest for each request.
  const live = useFresh(`backups ${location}`, 15_000, () => listBackups(location))
  const mayChange = session.mayCall('ClusterService/CreateBackup')
  const actions = [
    searchField(route, 'location', 'another location'),
    mayChange && h(FormButton, { label: 'Back up now', form: buildCreateForm(route, location) }),
  ]
  const nowhere = empty(
    'No location for backups',
    'Set backup.location in the configuration of the nodes, or enter a location above.',
  )
  const verify = (backup: Backup) =>
    mayChange && backup.completeTime && verifyButton(backup, location)
  return card(
    { title: 'Backups', note: live.value?.backups?.[0]?.location, actions },
    loaded(live, ({ backups }) =>
      table(
        backups ?? [],
        { keyOf: (one) => one.backupId, none: backups ? empty('No backups yet') : nowhere },
        [
          {
            title: 'Backup',
            isLong: true,
            cell: (one) => withDescription(absoluteTime(one.createTime), one.backupId),
          },
          {
            title: 'State',
            cell: (one) =>
              one.completeTime ? pill('complete', 'good') : pill('unfinished', 'warn'),
          },
          {
            title: 'Size',
            isNumber: true,
            cell: (one) => (one.completeTime ? bytes(one.sizeBytes) : '–'),
          },
          { title: 'Kind', isLong: true, cell: describeBackupKind },
          {
            title: 'Verified',
            cell: ({ verifyTime }) => (verifyTime ? relativeTime(verifyTime) : 'never'),
          },
          { title: '', isActions: true, cell: verify },
        ],
      ),
    ),
  )
}

const describeBackupKind = ({ scheduled, encrypted }: Backup): string =>
  `${scheduled ? 'scheduled' : 'by hand'}, ${encrypted ? 'encrypted' : 'not encrypted'}`

function buildCreateForm(route: Route, shown: string): Omit<FormProps, 'close'> {
  return {
    title: 'Back up now',
    button: 'Back up',
    initial: { location: shown },
    intro: 'Every shard is backed up while the cluster goes on working.',
    fields: [{ name: 'location', label: 'Location', hint: 'backup.location', help: places }],
    command: ({ location }) => schedctl('backup create', [], { location, wait: true }),
    async send({ location = '' }, requestId) {
      const { operation } = await post<'CreateBackupResponse'>(at, { location, requestId })
      go(route, { id: route.id, query: { location } })
      return { operations: [operation], done: () => 'The backup is complete.' }
    },
  }
}

function verifyButton({ backupId = '' }: Backup, location: string): ComponentChildren {
  const act = async (requestId: string): Promise<Outcome> => {
    const verify = at + path`/${backupId}:verify`
    const { operation } = await post<'VerifyBackupResponse'>(verify, { location, requestId })
    return { operations: [operation], done: () => `The checksums of ${backupId} are right.` }
  }
  const command = schedctl('backup verify', [backupId], { location, wait: true })
  return h(Action, { label: 'Verify', name: `Verify ${backupId}`, isQuiet: true, act, command })
}
