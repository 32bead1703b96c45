// A language's program in the conformance suite for jobs, and its commands: see README.md.

import assert from 'node:assert/strict'
import type { SchedulerClient } from '#sdk'
import type { DriverOptions, DriverProcess } from '../driver-process.ts'

export interface Program extends Omit<DriverOptions, 'lacks'> {
  /** Its application is `conformance-LANGUAGE`. */
  readonly language: string
  /** Which of the node's addresses its client needs. */
  readonly protocol: 'grpc' | 'rest'
  /** Its compiler refuses an input of the wrong type, so `enqueue` cannot be given one. */
  readonly isTyped?: boolean
}

type Fields = Readonly<Record<string, unknown>>

export interface Refusal {
  readonly code: string
  readonly message: string
  readonly fields?: readonly string[]
  readonly errorType?: string
  readonly state?: string
  readonly endReason?: string
}

/** A program that runs commands. */
export class Producer {
  readonly program: Program
  private readonly process: DriverProcess

  constructor(program: Program, process: DriverProcess) {
    this.program = program
    this.process = process
  }

  async ask(op: string, job: string, fields: Fields): Promise<Fields> {
    const reply = await this.send(op, job, fields)
    assert.ok(reply.ok, `${op} of ${job} failed: ${JSON.stringify(reply.error)}`)
    return reply.ok
  }

  async refusal(op: string, job: string, fields: Fields): Promise<Refusal> {
    const reply = await this.send(op, job, fields)
    assert.ok(reply.error, `${op} of ${job} has to fail, but gave ${JSON.stringify(reply.ok)}`)
    return reply.error
  }

  async enqueue(job: string, input?: Fields, options: Fields = {}): Promise<string> {
    return String((await this.ask('enqueue', job, { input, ...options }))['taskId'])
  }

  async result(job: string, taskId: string): Promise<unknown> {
    return (await this.ask('result', job, { taskId }))['value'] ?? undefined
  }

  private async send(op: string, job: string, fields: Fields) {
    const command = { op, session: '', job, ...fields }
    return (await this.process.send(command).reply) as { ok?: Fields; error?: Refusal }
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
