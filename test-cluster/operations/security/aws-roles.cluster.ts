// Runs a node that has no permanent AWS key, as docs/guides/brokers.md describes. A failure means
// that backups or messages cannot use a role, or that a tenant can borrow the node's.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { rawServer } from '#engine/delivery/testing/test-servers'
import { startRelay } from '#test-cluster/features/brokers/broker-relay'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { machineFor } from '#test-cluster/rig/machine'
import { startAwsIdentity } from '#test-cluster/rig/servers/aws-identity'
import { minioBucket, minioKey, startMinio } from '#test-cluster/rig/servers/minio'
import { startMoto } from '#test-cluster/rig/servers/moto'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'

const roleArn = 'arn:aws:iam::123456789012:role/sender'

test(
  "a node's role serves its backups, and the tenants that are allowed",
  withColdCache,
  async (t) => {
    const [minio, moto] = await Promise.all([serverFor(t, startMinio), serverFor(t, startMoto)])
    if (minio === undefined || moto === undefined) return
    const identity = await startAwsIdentity(t, { ...minioKey, token: '' })
    const [s3, sqs] = [await startRelay(t, minio), await startRelay(t, moto)]
    const sent = { s3: '', sqs: '' }
    for (const [name, relay] of [
      ['s3', s3],
      ['sqs', sqs],
    ] as const) {
      relay.onStep = ({ chunk, forward }) => {
        sent[name] += chunk.toString('latin1')
        forward()
      }
    }
    // MinIO has an STS of its own, and checks the signatures and session tokens of its keys.
    const env = { ...identity.env, AWS_ENDPOINT_URL_STS: `http://127.0.0.1:${minio.port}` }
    const machine = await machineFor(t, 'a', undefined, env)
    const until = (line: string, isDone: (text: string) => boolean): Promise<unknown> => {
      const ask = async (): Promise<true | string> => {
        const text = await machine.run(line).catch((error) => `${error}${error.stdout}`)
        return isDone(text) || text
      }
      return eventually(line, ask, { timeoutMs: 120_000, everyMs: 1_000 })
    }
    await machine.setUp(
      `init --address 127.0.0.1 --shards 1 --allow-network 127.0.0.1/32 ` +
        `--backup s3://${minioBucket} ` +
        `--s3-endpoint http://127.0.0.1:${s3.port} --s3-node-role --s3-role-arn ${roleArn}`,
    )
    const node = machine.start()
    await node.event('backupCompleted')
    const backedUpMs = Date.now()

    const created = await fetch(`http://127.0.0.1:${moto.port}`, {
      method: 'POST',
      headers: {
        'content-type': 'application/x-amz-json-1.0',
        'x-amz-target': 'AmazonSQS.CreateQueue',
        authorization: 'AWS4-HMAC-SHA256 Credential=a/20260101/eu-west-1/sqs/aws4_request',
      },
      body: JSON.stringify({ QueueName: 'orders' }),
    })
    const { QueueUrl } = (await created.json()) as { QueueUrl: string }
    const role = `--region eu-west-1 --role-arn ${roleArn} --external-id shop`
    await machine.run(`credential create aws --aws-node-role ${role}`)
    const at = '--credential aws --address 127.0.0.1'
    await machine.run(`connection create sqs --kind sqs ${at}:${sqs.port}`)
    await until('connection test sqs', (text) => text.includes('aws.allowNodeRole does not allow'))
    assert.equal(sent.sqs, '')

    const user = { namespace: 'default', hosts: ['127.0.0.1'], roleArn, externalId: 'shop' }
    const stsEndpoint = identity.env['AWS_ENDPOINT_URL_STS']
    const aws = { allowNodeRole: [{ ...user, requireTls: false }], stsEndpoint }
    const withoutAws = readFileSync(node.configPath, 'utf8')
    writeFileSync(node.configPath, JSON.stringify({ ...JSON.parse(withoutAws), aws }))
    node.signal('SIGHUP')
    await node.event('reloaded')
    await machine.run(`task create --id order --message sqs:sqs:${QueueUrl} --data hello`)
    await until('task get order', (text) => text.includes('COMPLETED'))
    assert.match(sent.sqs, /x-amz-security-token: token-\d[^]*Credential=role-\d/i)
    const call = { RoleArn: roleArn, ExternalId: 'shop', RoleSessionName: 'schedd-default' }
    assert.partialDeepStrictEqual(identity.stsCalls[0], { ...call, signer: minioKey.id })

    // The driver connects only after its thread has loaded the signer and made a token.
    const msk = await rawServer(t, (socket) => socket.destroy())
    await machine.run(`connection create msk --kind kafka ${at}:${msk.port}`)
    await until('connection test msk', () => msk.accepted() > 0)

    writeFileSync(node.configPath, withoutAws)
    node.signal('SIGHUP')
    await until('connection test msk', (text) => text.includes('aws.allowNodeRole does not allow'))

    const file = join(machine.etc, 'recovery.yaml')
    assert.ok(!readFileSync(file, 'utf8').includes(minioKey.secret))
    await until(
      `restore ${file} --dry-run`,
      (text) => Date.parse(/acknowledged before (\S+)/.exec(text)?.[1] ?? '') > backedUpMs,
    )
    assert.ok(!sent.s3.includes(`Credential=${minioKey.id}`), 'only the assumed role signs for S3')
  },
)
