// The types that the conformance cases for jobs share, and a wrapper that sends the commands of
// jobs.md to a language's driver.

import assert from 'node:assert/strict'
import type { SchedulerClient } from '#sdk'
import type { DriverOptions, DriverProcess } from './driver-process.ts'
import type { Failure } from './protocol.ts'

export interface Program extends Omit<DriverOptions, 'lacks'> {
  /** The driver's application is named `conformance-LANGUAGE`. */
  readonly language: string
  /** True if the compiler refuses an input of the wrong type, so that case has to be skipped. */
  readonly isTyped?: boolean
  /** The environment with which the driver's worker runs its jobs in processes. */
  readonly withProcesses?: Readonly<Record<string, string>>
}

type Fields = Readonly<Record<string, unknown>>

/** A running driver that enqueues jobs and reads their results. */
export class Producer {
  readonly program: Program
  private readonly process: DriverProcess

  constructor(program: Program, process: DriverProcess) {
    this.program = program
    this.process = process
  }

  async ask(op: string, job: string, fields: Fields): Promise<Fields> {
    return await this.process.ask(op, { job, ...fields })
  }

  async expectFailure(op: string, job: string, fields: Fields): Promise<Failure> {
    const command = { op, session: '', job, ...fields }
    const reply = await this.process.send(command).reply
    assert.ok(reply.error, `${op} of ${job} has to fail, but gave ${JSON.stringify(reply.ok)}`)
    return reply.error
  }

  async enqueue(job: string, input?: Fields, options: Fields = {}): Promise<string> {
    return String((await this.ask('enqueue', job, { input, ...options }))['taskId'])
  }

  async result(job: string, taskId: string): Promise<unknown> {
    return (await this.ask('result', job, { taskId }))['value'] ?? undefined
  }
}

export interface CaseContext {
  readonly producer: Producer
  /** A client with which the case inspects the node. */
  readonly admin: SchedulerClient
  /** A string that is unique to the case, for use in ids. */
  readonly unique: string
}

export interface WorkerCaseContext extends CaseContext {
  /** Waits for the event that the worker's failure handler writes for this task. */
  readonly failureOf: (taskId: string) => Promise<Fields>
}

export type Cases<In> = Readonly<Record<string, (scene: In) => Promise<void>>>
