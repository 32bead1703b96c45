// Builds the API's `TransferProgress` message, which operations and replicas carry.

import type { TransferProgress } from '#base/transfer-progress'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'

export function toTransferMessage(progress: TransferProgress): Output<'TransferProgress'> {
  const { doneBytes, totalBytes, leftMs, installing = false } = progress
  return {
    doneBytes: String(doneBytes),
    totalBytes: String(totalBytes),
    timeLeft: leftMs === undefined ? null : toDuration(Math.ceil(leftMs / 1_000) * 1_000),
    installing,
  }
}
