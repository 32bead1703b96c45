// Tests who may use which login. A failure means that a tenant can borrow the node's AWS role or
// another tenant's, or have its tokens sent to a server of their own (LOGIN-3).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CredentialMaterial } from '#engine/catalog/secrets/secret-source'
import { awsSchema } from '#engine/kernel/aws-config'
import { chooseLogin, type CredentialUse } from './login-rules.ts'

const shopRole = { roleArn: 'arn:aws:iam::1:role/shop', externalId: 'of-shop' }
const noRole = { roleArn: '', externalId: '' }
const noKey = { accessKeyId: '', secretAccessKey: '', sessionToken: '' }
const ofShop = { type: 'aws', region: 'eu-west-1', nodeRole: true, ...noKey, ...shopRole } as const
const aws = awsSchema.parse({
  allowNodeRole: [
    { namespace: 'shop', hosts: ['*.msk.test'], ...shopRole },
    { namespace: 'ops', hosts: ['b1.msk.test', 'local.test'], requireTls: false },
  ],
})

function choose(material: CredentialMaterial, changes: Partial<CredentialUse> = {}): string {
  const use = { namespace: 'shop', hosts: ['b1.msk.test'], tls: true, options: {}, ...changes }
  const login = chooseLogin({ material, allowedHosts: [] }, { kind: 'KAFKA', ...use }, aws)
  if (typeof login === 'string') return login
  return 'source' in login && login.source === 'NODE' ? `${login.type} of the node` : login.type
}

test("the node's role is used only exactly as an entry allows", () => {
  assert.equal(choose(ofShop), 'msk of the node')
  const plain = { namespace: 'ops', kind: 'SQS', tls: false } as const
  assert.equal(choose({ ...ofShop, ...noRole }, plain), 'awsRole of the node')
  assert.match(choose(ofShop, { namespace: 'other' }), /does not allow for namespace other;/)
  assert.match(choose(ofShop, { namespace: 'ops' }), /with this role_arn/)
  for (const role of [noRole, { externalId: 'other' }, { roleArn: `${shopRole.roleArn}2` }]) {
    assert.match(choose({ ...ofShop, ...role }), /with this role_arn/)
  }
  assert.match(choose(ofShop, { hosts: ['b1.msk.test', 'local.test'] }), /does not allow .* at /)
  assert.match(choose(ofShop, { tls: false }), /needs TLS/)
  assert.match(choose(ofShop, { options: { ca: 'own' } }), /without the option ca/)
})

test("a tenant's own key needs no entry, and an empty key is not the node's role", () => {
  const own = { ...ofShop, nodeRole: false }
  assert.equal(choose(own, { namespace: 'other' }), 'msk')
  assert.equal(choose(own, { kind: 'SQS' }), 'awsRole')
  assert.equal(choose({ ...own, ...noRole }, { kind: 'SQS' }), 'aws')
})

test('a login that the broker cannot use is refused instead of left out', () => {
  const client = { tokenUrl: '', clientId: '', clientSecret: '', scopes: [], audience: '' }
  assert.equal(choose({ type: 'oauth', ...client }), 'oauth')
  assert.match(choose({ type: 'oauth', ...client }, { kind: 'NATS' }), /only Kafka/)
  assert.equal(choose({ type: 'nats', credentials: '' }, { kind: 'NATS' }), 'nats')
  assert.match(choose({ type: 'nats', credentials: '' }), /only NATS/)
  assert.match(choose(ofShop, { kind: 'REDIS' }), /only SQS and Kafka/)
})

test('Kafka logs in with a plain key only if the connection asks for IAM', () => {
  const key = { ...ofShop, ...noRole, nodeRole: false, sessionToken: '' }
  assert.equal(choose(key), 'aws')
  assert.equal(choose(key, { options: { mechanism: 'AWS_MSK_IAM' } }), 'msk')
  assert.equal(choose({ ...key, sessionToken: 'temporary' }), 'msk')
})
