// Online scrub: reads the files of a running node and reports the damaged ones. Changes nothing.

import { pause, systemClock } from '#base/clock'
import { type WalFinding, walFindings } from './wal/dump-wal.ts'
import { checkLogsOnline, checkTablesOnline } from './state/state-check.ts'
import { StateDamageError } from './disk/state-errors.ts'
import { damagedSuffix } from './wal/wal-quarantine.ts'

/** A finding must repeat after this delay, to rule out a running write or a just-deleted file. */
const recheckDelayMs = 1_000
/** Bytes of the log read between two pauses. */
const stepBytes = 1 << 20

export interface DiskDamage {
  /** The path of the file, relative to the data directory. */
  readonly file: string
  readonly what: string
  /**
   * True if the running node reads this file, and false for logs that only the next start reads.
   */
  readonly isServed: boolean
}

/** Reports every damaged WAL file, and the state's first damaged table and write log. */
export async function findDamage(
  { state, wal }: { readonly state: string; readonly wal: string },
  { bytesPerSecondMax }: { readonly bytesPerSecondMax: number },
): Promise<readonly DiskDamage[]> {
  const pace = (bytes: number): Promise<void> =>
    pause(systemClock, (bytes / bytesPerSecondMax) * 1_000)
  const looks = [
    () => findStateDamage(() => checkTablesOnline(state, pace), true),
    () => findStateDamage(() => checkLogsOnline(state), false),
    () => findWalDamage(wal, pace),
  ]
  const found: DiskDamage[] = []
  for (const look of looks) found.push(...(await findRepeatedDamage(look)))
  // One bad frame breaks the checksum chain of all later ones, so report only one per file.
  return found.filter(({ file }, i) => found.findIndex((each) => each.file === file) === i)
}

async function findRepeatedDamage(look: () => Promise<DiskDamage[]>): Promise<DiskDamage[]> {
  const first = await look()
  if (first.length === 0) return first
  await pause(systemClock, recheckDelayMs)
  const again = new Set((await look()).map(({ file, what }) => `${file} ${what}`))
  return first.filter(({ file, what }) => again.has(`${file} ${what}`))
}

async function findStateDamage(
  check: () => Promise<unknown>,
  isServed: boolean,
): Promise<DiskDamage[]> {
  try {
    await check()
    return []
  } catch (error) {
    const isGone = (error as NodeJS.ErrnoException).code === 'ENOENT'
    if (!(error instanceof StateDamageError) && !isGone) throw error
    const damage = error as StateDamageError
    return [{ file: `state/${damage.file ?? ''}`, what: damage.what ?? damage.message, isServed }]
  }
}

async function findWalDamage(
  directory: string,
  pace: (bytes: number) => Promise<void>,
): Promise<DiskDamage[]> {
  const found: DiskDamage[] = []
  let bytes = 0
  for await (const finding of walFindings(directory)) {
    if (finding.name.endsWith(damagedSuffix)) continue
    const what = describeProblem(finding)
    if (what !== undefined) found.push({ file: `wal/${finding.name}`, what, isServed: false })
    if (finding.type === 'frame') bytes += finding.end - finding.offset
    if (bytes < stepBytes) continue
    await pace(bytes)
    bytes = 0
  }
  return found
}

function describeProblem(finding: WalFinding): string | undefined {
  switch (finding.type) {
    case 'segment':
      return finding.problem
    case 'frame':
      return finding.problem && `${finding.problem} (at byte ${finding.offset})`
    case 'unreadable':
      return `${finding.reason} (at byte ${finding.offset})`
    case 'rest':
      return finding.isZero ? undefined : `${finding.reason} (at byte ${finding.offset})`
    case 'failure':
      return finding.reason
    default:
      return undefined
  }
}

/** Whether a name in the data directory is that of a quarantined log file or state. */
export function isQuarantined(name: string): boolean {
  return name.endsWith(damagedSuffix) || /\.damaged-\d+$/.test(name)
}
