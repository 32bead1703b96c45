// The backup methods of ClusterService. backup-steps.ts runs the operations that they start.

import { isAbsolute } from 'node:path'
import { drawHex } from '#base/prng'
import {
  isBackupId,
  listBackups,
  readBegun,
  readManifest,
  readVerified,
} from '#engine/cluster/backup/backup-folder'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import { operationOfRequest } from '../operations/operation-service.ts'
import type { ResourceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { notFound, pageOf } from '../request/resource-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'

const locationMax = 1_024
const kind = 'OPERATION_KIND_BACKUP'
const restoredOffline =
  'a backup is restored before the new cluster starts, by "schedctl backup restore" on each ' +
  'of its nodes (docs/operations.md, "Backup and restore"): a running cluster has its own history'

export const backupMethods: Methods<'ClusterService', ResourceContext> = {
  RestoreBackup: () => Promise.reject(new SchedulerError('BACKUP_FAILED', restoredOffline)),

  async CreateBackup(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    checkLocation(v, request.location)
    const bytesPerSecond = Number(request.maxBytesPerSecond)
    if (bytesPerSecond < 0) v.add('max_bytes_per_second', 'must not be negative; 0: no limit')
    v.check()
    const known = operationOfRequest(context, requestId, call)
    if (known !== undefined) return { operation: known, backup: null }
    const { location } = request
    const createdMs = context.clock.wallMs()
    const backupId = `${idTime(createdMs)}-${drawHex(context.random, 4)}`
    const details = { location, backupId, bytesPerSecond, createdMs, verifies: false }
    const what = `makes backup ${backupId} at ${location}`
    const answer = await startAdminOperation(context, { kind, details, what }, { requestId }, call)
    return { ...answer, backup: { backupId, location, createTime: toTimestamp(createdMs) } }
  },

  async ListBackups(_, request) {
    const v = new Violations()
    checkLocation(v, request.location)
    const paging = checkPaging(v, request)
    v.check()
    const ids = await listBackups(request.location).catch((error: unknown) => {
      throw invalid('location', `can not be read by the node that was asked: ${String(error)}`)
    })
    // Newest first: the page token is a position in that order.
    const ages = ids.map((id, age) => ({ id, age: String(age).padStart(10, '0') }))
    const page = pageOf(ages, paging, ({ age }) => age)
    const backups = await Promise.all(page.items.map(({ id }) => backupOf(request.location, id)))
    return { backups, nextPageToken: page.nextPageToken }
  },

  async VerifyBackup(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { location, backupId } = request
    checkLocation(v, location)
    if (!isBackupId(backupId)) v.add('backup_id', 'is none; ListBackups names them')
    v.check()
    if ((await readBegun(location, backupId)) === undefined) {
      throw notFound('backup', `${backupId} at ${location}`)
    }
    const details = { location, backupId, bytesPerSecond: 0, createdMs: 0, verifies: true }
    const what = `verifies backup ${backupId} at ${location}`
    return await startAdminOperation(context, { kind, details, what }, { requestId }, call)
  },
}

function checkLocation(v: Violations, location: string): void {
  if (location === '') v.add('location', 'is required: a directory that every node can write')
  else if (!isAbsolute(location)) v.add('location', 'must be an absolute path')
  else if (location.length > locationMax)
    v.add('location', `has more than ${locationMax} characters`)
}

/** `20261127T132600Z`. */
function idTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '').replaceAll(/[-:]/g, '')
}

async function backupOf(location: string, backupId: string): Promise<object> {
  const begun = await readBegun(location, backupId)
  const manifest = await readManifest(location, backupId).catch(() => undefined)
  const parts = manifest?.parts ?? []
  return {
    backupId,
    location,
    createTime: toTimestamp(begun?.createdMs ?? 0),
    completeTime: toTimestamp(manifest?.completedMs ?? 0),
    sizeBytes: String(parts.reduce((sum, { bytes }) => sum + bytes, 0)),
    shardIndexes: parts.map(({ index }) => String(index)),
    version: begun?.version ?? '',
    verifyTime: toTimestamp((await readVerified(location, backupId)) ?? 0),
  }
}
