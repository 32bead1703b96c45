// The settings card that lists, creates and verifies backups. Restoring is done offline, so the
// dashboard does not offer it.

import { type ComponentChildren, h } from 'preact'
import { ApiError, apiEvents, get, newRequestId, path, post } from '#web/api/api'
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
import { go, type Route } from '#web/browser/route'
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
    const isNowhere = error instanceof ApiError && error.message.includes('without backup.location')
    if (isNowhere) return {}
    throw error
  }
}

export function Backups({ route, session }: PageProps): ComponentChildren {
  const location = route.query['location'] ?? ''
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

/**
 * How long the dialog or button waits for an operation. After that, it continues in the background.
 */
const waitSeconds = 20

/**
 * Waits for an operation for up to `waitSeconds`, and resolves to whether it has succeeded. Rejects
 * if it has failed.
 */
async function waitForSuccess({ operationId = '' }: Message<'Operation'> = {}): Promise<boolean> {
  const wait = path`/v1/operations/${operationId}:wait`
  const { operation = {} } = await get<'WaitOperationResponse'>(wait, {
    timeout: `${waitSeconds}s`,
  })
  apiEvents.dispatchEvent(new Event('changed'))
  if (operation.error !== undefined) throw new Error(operation.error.message)
  return operation.state === 'OPERATION_STATE_SUCCEEDED'
}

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
      const isDone = await waitForSuccess(operation)
      go(route, { id: route.id, query: { location } })
      return isDone
        ? 'The backup is complete.'
        : 'The backup has begun. Operations shows its progress.'
    },
  }
}

function verifyButton({ backupId = '' }: Backup, location: string): ComponentChildren {
  const act = async (): Promise<string> => {
    const request = { location, requestId: newRequestId() }
    const started = await post<'VerifyBackupResponse'>(at + path`/${backupId}:verify`, request)
    const isDone = await waitForSuccess(started.operation)
    return isDone
      ? `The checksums of ${backupId} are right.`
      : 'Verifying. Operations shows the outcome.'
  }
  const command = schedctl('backup verify', [backupId], { location, wait: true })
  return h(Action, { label: 'Verify', name: `Verify ${backupId}`, isQuiet: true, act, command })
}
