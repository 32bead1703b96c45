// The backup methods of ClusterService. backup-steps.ts runs the operations that they start.

import { defined } from '#base/assert'
import { drawHex } from '#base/prng'
import { decodeOperation } from '#engine/catalog/operation-record'
import {
  formatBackupId,
  isBackupId,
  listBackups,
  readStartMarker,
} from '#engine/cluster/backup/backup-folder'
import { describeBackup } from '#engine/cluster/backup/backup-listing'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { parseBucketLocation, locationProblem } from '#engine/kernel/backup-config'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { wholeMessage } from '#proto'
import { callerHasRole } from '../access/guard.ts'
import type { ClusterContext } from '../cluster/api-node.ts'
import { findOperationByRequestId } from '../operations/operation-service.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { notFound, paginate } from '../request/resource-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'
import { messageOf } from '../service/errors.ts'
import type { BackupDetails } from '../operations/operation-details.ts'

/** The maximum number of backups that ListBackups reads at the same time. */
const concurrentReadsMax = 16
const kind = 'OPERATION_KIND_BACKUP'
const restoreIsOfflineMessage =
  'a backup is restored before the new cluster starts, by "schedctl backup restore" on each ' +
  'of its nodes (docs/operate/restore.md, "Restore"): a running cluster has its own history'

export const backupMethods: Methods<'ClusterService', ClusterContext> = {
  RestoreBackup: () => Promise.reject(new SchedulerError('BACKUP_FAILED', restoreIsOfflineMessage)),

  async CreateBackup(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const location = checkLocation(v, context, request.location)
    const bytesPerSecond = Number(request.maxBytesPerSecond)
    if (bytesPerSecond < 0) v.add('max_bytes_per_second', 'must not be negative; 0: no limit')
    v.check()
    const known = findOperationByRequestId(context, requestId, call)
    if (known !== undefined) return buildCreateReply(context, known)
    const { encryptTo: recipients } = context.node.config.backup
    const createdMs = context.clock.wallMs()
    const backupId = formatBackupId(createdMs, drawHex(context.random, 4))
    const details = {
      location,
      backupId,
      bytesPerSecond,
      createdMs,
      recipients,
      verifies: false,
      namesStandIns: true,
    } satisfies BackupDetails
    const what = `makes backup ${backupId} at ${location}`
    const answer = await startAdminOperation(context, { kind, details, what }, { requestId }, call)
    return buildCreateReply(context, defined(answer.operation ?? undefined, 'it has started'))
  },

  async ListBackups(context, request, call) {
    const v = new Violations()
    const location = checkLocation(v, context, request.location)
    const paging = checkPaging(v, request)
    v.check()
    assertMayList(context, location, call)
    const ids = await readFromStore(context, location, listBackups)
    // Newest first: the page token is a position in that order.
    const ages = ids.map((id, age) => ({ id, age: String(age).padStart(10, '0') }))
    const { items, nextPageToken } = paginate(ages, paging, ({ age }) => age)
    const backups: Output<'Backup'>[] = []
    for (let at = 0; at < items.length; at += concurrentReadsMax) {
      const some = items.slice(at, at + concurrentReadsMax)
      const described = await readFromStore(context, location, (store) =>
        Promise.all(some.map(({ id }) => describeBackup(store, id))),
      )
      backups.push(...described.filter((backup) => backup !== undefined))
    }
    return { backups, nextPageToken }
  },

  async VerifyBackup(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { backupId } = request
    const location = checkLocation(v, context, request.location)
    if (!isBackupId(backupId)) v.add('backup_id', 'is not a backup id; ListBackups lists them')
    v.check()
    if (
      (await readFromStore(context, location, (store) => readStartMarker(store, backupId))) ===
      undefined
    ) {
      throw notFound('backup', `${backupId} at ${location}`)
    }
    const details = { location, backupId, bytesPerSecond: 0, createdMs: 0, verifies: true }
    const what = `verifies backup ${backupId} at ${location}`
    return await startAdminOperation(context, { kind, details, what }, { requestId }, call)
  },
}

/**
 * Describes the backup that an operation makes. Each try of a request draws its own backup id, so
 * the reply must take the id from the operation that was stored.
 */
function buildCreateReply(
  { store }: ClusterContext,
  operation: Output<'Operation'>,
): Output<'CreateBackupResponse'> {
  const stored = store.table.get('operation', operation.operationId)
  const request = stored && decodeOperation(stored.value).request
  // The caller may have used the same request id for another kind of operation.
  if (request?.kind !== kind) return { operation, backup: null }
  const details = request.details as unknown as BackupDetails
  const { backupId, location, createdMs, recipients = [] } = details
  const createTime = toTimestamp(createdMs)
  const encrypted = recipients.length > 0
  return {
    operation,
    backup: wholeMessage('Backup', { backupId, location, createTime, encrypted }),
  }
}

/**
 * Validates and returns the location of the request, or the configured location if the request has
 * none.
 */
function checkLocation(v: Violations, { node }: ClusterContext, given: string): string {
  const location = given || (node.config.backup.location ?? '')
  const problem =
    location === ''
      ? 'is required without backup.location: a directory that every node can write, or s3://BUCKET'
      : locationProblem(location)
  if (problem !== undefined) v.add('location', problem)
  return location
}

/**
 * Only operators may list S3 locations outside the configured one. The nodes' S3 key may also give
 * access to the buckets of other clusters, which a viewer must not see.
 */
function assertMayList({ node }: ClusterContext, location: string, { caller }: CallContext): void {
  const asked = parseBucketLocation(location)
  if (
    asked === undefined ||
    caller === undefined ||
    callerHasRole(caller, 'ROLE_OPERATOR', undefined)
  )
    return
  const own = parseBucketLocation(node.config.backup.location ?? '')
  if (own?.bucket === asked.bucket && asked.prefix.startsWith(own.prefix)) return
  const problem = 'outside backup.location it needs the role operator'
  throw new SchedulerError(
    'PERMISSION_DENIED',
    `${caller.actor} may not list ${location}: ${problem}`,
    {
      metadata: { role: 'operator', namespace: '' },
    },
  )
}

async function readFromStore<T>(
  { node }: ClusterContext,
  location: string,
  read: (store: BackupStore) => Promise<T>,
): Promise<T> {
  try {
    return await read(openBackupStore(location, node.config.backup.s3))
  } catch (error) {
    throw invalid('location', `can not be read by the node that was asked: ${messageOf(error)}`)
  }
}
