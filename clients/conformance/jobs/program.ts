// A language's program in the conformance suite for jobs, and its commands: see README.md.

import assert from 'node:assert/strict'
import type { SchedulerClient } from '#sdk'
import type { DriverOptions, DriverProcess } from '../driver-process.ts'
import type { Failure } from '../protocol.ts'

export interface Program extends Omit<DriverOptions, 'lacks'> {
  /** Its application is `conformance-LANGUAGE`. */
  readonly language: string
  /** Which of the node's addresses its client needs. */
  readonly protocol: 'grpc' | 'rest'
  /** Its compiler refuses an input of the wrong type, so `enqueue` cannot be given one. */
  readonly isTyped?: boolean
}

type Fields = Readonly<Record<string, unknown>>

/** A program that runs commands. */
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

  async refusal(op: string, job: string, fields: Fields): Promise<Failure> {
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

export interface Scene {
  readonly producer: Producer
  /** For the case's own checks. */
  readonly admin: SchedulerClient
  /** Is in no other case's ids. */
  readonly unique: string
}

export interface WorkScene extends Scene {
  /** What the failure handler has written for this task, once it has. */
  readonly failureOf: (taskId: string) => Promise<Fields>
}

export type Cases<In> = Readonly<Record<string, (scene: In) => Promise<void>>>
