// Starts Apache Kafka from its Maven artifacts. Each broker has an open port, and another that
// demands a SASL login. Records are read back with kcat, which shares no code with our driver.
// A start costs several seconds of CPU time, so the tests of a file should share one.

import { execFile } from 'node:child_process'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Admin } from '@platformatic/kafka'
import { freePorts } from '#engine/kernel/free-ports'
import { debianProgram } from './debian-packages.ts'
import { createFolderOnce } from './made-once.ts'
import { fetchMavenArtifacts, findJava, quickStartFlags } from './maven-artifacts.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

const run = promisify(execFile)
const artifacts = ['org.apache.kafka:kafka_2.13:4.4.0', 'org.slf4j:slf4j-simple:1.7.36']
const clusterId = 'c2NoZWRkLXRlc3RzLTAwMQ'
const logFlags = [
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=error',
  '-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info',
]
const answerMsMax = 120_000

/** The login ports accept this user with PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512. */
export const kafkaUser = { username: 'guest', password: 'guest' } as const

export interface KafkaOptions {
  /** The default is one. Each broker is also a controller, so three survive the loss of one. */
  readonly brokerCount?: 1 | 3
  /** The ports that the brokers advertise instead of their login ports, such as those of relays. */
  readonly advertisedLoginPorts?: readonly number[]
  /** Further lines of `server.properties`, which override ours. */
  readonly settings?: readonly string[]
}

export interface TopicOptions {
  /** The default is one. Every broker has a replica of each. */
  readonly partitions?: number
  /** Replaces `partitions`, and lists the brokers of each, with its leader first. */
  readonly replicas?: readonly number[][]
  /** Kafka's settings of the topic, such as `max.message.bytes`. */
  readonly settings?: Readonly<Record<string, string>>
}

export interface KafkaRecord {
  readonly partition: number
  readonly offset: number
  readonly key: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

export interface KafkaBroker {
  /** Its `port` needs no login. `end` and `start` restart the broker with its records. */
  readonly server: ServerProcess
  readonly loginPort: number
}

/** The fields of `KafkaBroker` describe the first broker. */
export interface Kafka extends KafkaBroker {
  /** A broker's id is its index. */
  readonly brokers: readonly KafkaBroker[]
  readonly admin: Admin
  /** Creates a topic, and waits until its leaders serve it. */
  readonly createTopic: (topic: string, options?: TopicOptions) => Promise<void>
  /** Returns all records of a topic. Those of one partition are in order. */
  readonly read: (topic: string) => Promise<KafkaRecord[]>
  readonly stop: () => Promise<void>
}

export async function startKafka(options: KafkaOptions = {}): Promise<Kafka> {
  const [kcat, brokers] = await Promise.all([
    debianProgram('kcat', { versionMin: '1.7', versionArgs: ['-V'] }),
    prepareBrokers(options),
  ])
  const bootstrapBrokers = brokers.map(({ server }) => `127.0.0.1:${server.port}`)
  const timeouts = { timeout: answerMsMax, requestTimeout: answerMsMax }
  const admin = new Admin({ clientId: 'tests', bootstrapBrokers, ...timeouts })
  const stop = async (): Promise<void> => {
    await admin.close()
    await Promise.all(brokers.map(({ server }) => server.stop()))
  }
  await Promise.all(brokers.map(({ server }) => server.start())).catch(async (error: unknown) => {
    await stop()
    throw error
  })
  const read = async (topic: string): Promise<KafkaRecord[]> => {
    const args = ['-C', '-q', '-e', '-J', '-m', '60', '-b', bootstrapBrokers.join(), '-t', topic]
    const { stdout } = await run(kcat.path, [...args, '-X', 'fetch.wait.max.ms=10'], {
      env: { ...process.env, ...kcat.env },
      maxBuffer: Infinity,
      timeout: answerMsMax,
      // After SIGTERM, kcat would report success with a part of the records.
      killSignal: 'SIGKILL',
    })
    return stdout.split('\n').slice(0, -1).map(parseRecord)
  }
  const createTopic: Kafka['createTopic'] = async (topic, given = {}) => {
    const { partitions = 1, replicas, settings } = given
    const assignments = replicas?.map((ids, partition) => ({ partition, brokers: ids }))
    const layout = assignments
      ? { assignments, partitions: -1, replicas: -1 }
      : { partitions, replicas: brokers.length }
    const configs = Object.entries(settings ?? {}).map(([name, value]) => ({ name, value }))
    await admin.createTopics({ topics: [topic], ...layout, configs })
    // The brokers learn of the topic after the controller has answered.
    for (const untilMs = performance.now() + answerMsMax; ;) {
      try {
        await read(topic)
        return
      } catch (error) {
        if (performance.now() > untilMs) throw error
      }
    }
  }
  return { ...(brokers[0] as KafkaBroker), brokers, admin, createTopic, read, stop }
}

/** Returns an unsigned JWT, which the login ports accept with OAUTHBEARER until it expires. */
export function createKafkaToken(expiresAtMs: number, user: string = kafkaUser.username): string {
  const parts = [{ alg: 'none' }, { sub: user, exp: expiresAtMs / 1_000 }]
  return parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`).join('')
}

/**
 * Rewrites a broker's address in a chunk of its answers, so that clients come back to a relay
 * instead of bypassing it. Unlike `advertisedLoginPorts`, this lets many relays share a broker.
 * Both host names have nine characters, so the answer keeps its length.
 */
export function replaceAdvertisedPort(
  chunk: Buffer,
  from: number,
  to: number,
  host: '127.0.0.1' | 'localhost' = '127.0.0.1',
): Buffer {
  const encode = (name: string, port: number): Buffer =>
    Buffer.from([...Buffer.from(name), 0, 0, port >> 8, port & 0xff])
  const position = chunk.indexOf(encode('127.0.0.1', from))
  if (position >= 0) encode(host, to).copy(chunk, position)
  return chunk
}

async function prepareBrokers(options: KafkaOptions): Promise<KafkaBroker[]> {
  const { brokerCount = 1, advertisedLoginPorts = [], settings = [] } = options
  const home = await fetchMavenArtifacts('kafka', artifacts)
  const file = await findJava()
  const flags = [...quickStartFlags, ...logFlags, '-Xms256m', '-Xmx1g', '-cp', join(home, 'lib/*')]
  const controllers = await freePorts(brokerCount)
  const brokers: KafkaBroker[] = []
  for (const id of controllers.keys()) {
    const [port = 0, loginPort = 0] = await freePorts(2)
    const advertisedPort = advertisedLoginPorts[id] ?? loginPort
    const lines = listSettings({ id, port, loginPort, advertisedPort, controllers })
    // Formatting takes a JVM of its own, so all brokers start from a copy of one formatted folder.
    const formatted = await createFolderOnce(join(home, 'formatted'), async (cwd) => {
      writeFileSync(join(cwd, 'server.properties'), lines.join('\n'))
      const user = `[name=${kafkaUser.username},password=${kafkaUser.password}]`
      const users = [256, 512].flatMap((bits) => ['--add-scram', `SCRAM-SHA-${bits}=${user}`])
      const args = ['format', '-t', clusterId, '-c', 'server.properties', ...users]
      await run(file, [...flags, 'kafka.tools.StorageTool', ...args], { cwd })
    })
    const folder = serverFolder('kafka')
    cpSync(formatted, folder, { recursive: true })
    const identity = ['version=1', `cluster.id=${clusterId}`, `node.id=${id}`]
    writeFileSync(join(folder, 'data/meta.properties'), identity.join('\n'))
    writeFileSync(join(folder, 'server.properties'), [...lines, ...settings].join('\n'))
    const args = [...flags, `-Djava.io.tmpdir=${folder}`, 'kafka.Kafka', 'server.properties']
    const server: ServerProcess = new ServerProcess({
      port,
      folder,
      command: { file, args, env: {} },
      isUp: async () => server.printed.includes('Kafka Server started'),
    })
    brokers.push({ server, loginPort })
  }
  return brokers
}

function listSettings(broker: {
  readonly id: number
  readonly port: number
  readonly loginPort: number
  readonly advertisedPort: number
  readonly controllers: readonly number[]
}): string[] {
  const { id, port, loginPort, advertisedPort, controllers } = broker
  const open = `OPEN://127.0.0.1:${port}`
  const login = (mechanism: string, module: string, options = ''): string =>
    `listener.name.login.${mechanism}.sasl.jaas.config=` +
    `org.apache.kafka.common.security.${module}LoginModule required ${options};`
  return [
    'process.roles=broker,controller',
    `node.id=${id}`,
    `controller.quorum.voters=${controllers.map((each, i) => `${i}@127.0.0.1:${each}`).join()}`,
    'controller.listener.names=CONTROLLER',
    `listeners=${open},LOGIN://127.0.0.1:${loginPort},CONTROLLER://127.0.0.1:${controllers[id]}`,
    `advertised.listeners=${open},LOGIN://127.0.0.1:${advertisedPort}`,
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,OPEN:PLAINTEXT,LOGIN:SASL_PLAINTEXT',
    'inter.broker.listener.name=OPEN',
    'log.dirs=data',
    'auto.create.topics.enable=false',
    `min.insync.replicas=${Math.min(2, controllers.length)}`,
    'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
    login('plain', 'plain.Plain', `user_${kafkaUser.username}="${kafkaUser.password}"`),
    login('scram-sha-256', 'scram.Scram'),
    login('scram-sha-512', 'scram.Scram'),
    login('oauthbearer', 'oauthbearer.OAuthBearer', 'unsecuredLoginStringClaim_sub="broker"'),
    'num.network.threads=1',
    'num.io.threads=2',
    'log.cleaner.dedupe.buffer.size=2000000',
    // A starting broker waits for its next heartbeat, and a busy machine may start it slowly.
    'broker.heartbeat.interval.ms=500',
    'initial.broker.registration.timeout.ms=180000',
  ]
}

function parseRecord(line: string): KafkaRecord {
  const printed = JSON.parse(line) as Pick<KafkaRecord, 'partition' | 'offset' | 'key'> & {
    readonly payload: string | null
    /** Names and values alternate. */
    readonly headers?: readonly string[]
  }
  const { partition, offset, key, payload, headers: list = [] } = printed
  const headers: Record<string, string> = {}
  for (let i = 0; i < list.length; i += 2) headers[list[i] ?? ''] = list[i + 1] ?? ''
  return { partition, offset, key, headers, body: payload ?? '' }
}
