// Starts librdkafka's mock Kafka cluster through kcat. It has three brokers and keeps records in
// memory. Unlike a real Kafka, it checks no credentials, creates topics on demand and persists
// nothing.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { debianProgram } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

const run = promisify(execFile)

export interface KafkaProcess {
  readonly server: ServerProcess
  /** The ports that the brokers have chosen. */
  readonly ports: readonly number[]
  /** Returns all records of a topic, printed with kcat's format string `format`. */
  readonly read: (topic: string, format: string) => Promise<string>
}

export async function startKafka(): Promise<KafkaProcess> {
  const { path: file, env } = await debianProgram('kcat', {
    versionMin: '1.7',
    versionArgs: ['-V'],
  })
  const mock = ['-X', 'test.mock.num.brokers=3', '-d', 'mock']
  let brokers = ''
  const server: ServerProcess = new ServerProcess({
    port: 0,
    folder: serverFolder('kafka'),
    command: { file, args: ['-C', '-b', 'none:1', '-t', 'unused', ...mock], env },
    isUp: async () => {
      brokers ||= /bootstrap\.servers=(\S+)/.exec(server.printed)?.[1] ?? ''
      return brokers !== ''
    },
  })
  await server.start()
  return {
    server,
    ports: brokers.split(',').map((broker) => Number(broker.split(':')[1])),
    read: async (topic, format) => {
      const args = ['-C', '-q', '-e', '-b', brokers, '-t', topic, '-f', format]
      const { stdout } = await run(file, args, { env: { ...process.env, ...env } })
      return stdout
    },
  }
}
