// Builds the cases of golden.test.ts, each of which pairs a value with its bytes and their decoder.

import type { Command, ScheduleRecord, TaskRecord } from '#machine'
import { commandToFields, decodeBatch, encodeBatch } from '../codec/command-codec.ts'
import { decodeSchedule, decodeTask, encodeSchedule, encodeTask } from '../codec/record-codec.ts'

export interface Case {
  readonly name: string
  /**
   * The bytes that the current version writes, or undefined for an old format that is only read.
   */
  readonly bytes: Uint8Array | undefined
  readonly value: unknown
  readonly read: (bytes: Uint8Array) => unknown
}

export const ofCommand = (command: Command, i: number): Case => ({
  name: `entry.${command.type}.${i + 1}`,
  bytes: encodeBatch(1_800_000_000_001, [commandToFields(command)]),
  value: { atMs: 1_800_000_000_001, commands: [command] },
  read: decodeBatch,
})
export const ofTask = (name: string, record: TaskRecord): Case => ({
  name: `task.${name}`,
  bytes: encodeTask(record),
  value: record,
  read: decodeTask,
})
export const ofSchedule = (name: string, record: ScheduleRecord): Case => ({
  name: `schedule.${name}`,
  bytes: encodeSchedule(record),
  value: record,
  read: decodeSchedule,
})
/** Builds a case that compares only the bytes, because its decoder is not in this folder. */
export const bytesOnly = (name: string, bytes: Uint8Array): Case => ({
  name,
  bytes,
  value: undefined,
  read: () => undefined,
})
