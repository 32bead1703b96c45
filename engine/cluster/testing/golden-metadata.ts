// Named samples of the metadata group's commands in their different forms. golden.test.ts compares
// their encoding with stored bytes, to detect changes to the format.

import { encodeMetadataCommand, type MetadataCommand } from '../metadata/metadata-machine.ts'

const first = 2 ** 40 + 7
const second = 2 ** 40 + 8

const node = { zone: 'a', client: 'h:1', peer: 'h:2', admin: 'h:3' }

const samples: Readonly<Record<string, MetadataCommand>> = {
  Bootstrap: {
    type: 'Bootstrap',
    state: {
      clusterName: 'prod',
      shards: 2,
      replicationFactor: 1,
      nodes: [{ id: 1, ...node }],
      placement: [[1], [1]],
      createdMs: 1_800_000_000_000,
    },
  },
  ChangeResources: {
    type: 'ChangeResources',
    set: {
      changes: [
        { kind: 'queue', key: 'default/mail', expected: 'absent', value: Buffer.from('q') },
        { kind: 'operation', key: 'op-1', expected: 7, value: undefined },
      ],
      requestHash: 2 ** 52 + 1,
      atMs: 1_800_000_000_000,
    },
  },
  PutNode: {
    type: 'PutNode',
    node: { id: 2, zone: 'b', client: 'h:1', peer: 'h:2', admin: 'h:3' },
  },
  RecordNode: { type: 'RecordNode', node: 2, incarnation: first },
  ReadmitNode: { type: 'ReadmitNode', node: 2, incarnation: second },
  'ReadmitNode.replaces': {
    type: 'ReadmitNode',
    node: 2,
    incarnation: second,
    replaces: first,
  },
  SetDrain: {
    type: 'SetDrain',
    node: 2,
    drain: { node: 2, reason: 'new disk', sinceMs: 1_800_000_000_000 },
  },
  'SetDrain.off': { type: 'SetDrain', node: 2, drain: undefined },
  PreferLeader: { type: 'PreferLeader', group: 3, node: 2 },
  AddNode: {
    type: 'AddNode',
    node: { id: 4, name: 'fourth', host: 'h', labels: { rack: '7' }, ...node },
    invitation: { node: 4, secretHash: 'ab12', untilMs: 1_800_000_000_000 },
  },
  'ReadmitNode.invited': {
    type: 'ReadmitNode',
    node: 4,
    incarnation: first,
    invited: { secretHash: 'ab12', atMs: 1_700_000_000_000 },
  },
  'SetDrain.leaves': {
    type: 'SetDrain',
    node: 2,
    drain: { node: 2, reason: '', sinceMs: 1_800_000_000_000, leaves: true },
  },
  PlaceShard: { type: 'PlaceShard', group: 3, before: [1, 2, 3], nodes: [4, 2, 3] },
  ReplicaLeft: { type: 'ReplicaLeft', group: 3, node: 1 },
  ReplicaGone: { type: 'ReplicaGone', group: 3, node: 1 },
  SetReplicationFactor: { type: 'SetReplicationFactor', factor: 5 },
  RecoverGroup: {
    type: 'RecoverGroup',
    group: 3,
    node: 2,
    number: 4,
    lost: [{ node: 1, incarnation: first }],
  },
  DismissNode: { type: 'DismissNode', node: 1 },
  RemoveNode: { type: 'RemoveNode', node: 1 },
  RenewMember: { type: 'RenewMember', node: 2, incarnation: second, group: 3, lostNumber: 1 },
}

export const metadataCommands: readonly (readonly [name: string, bytes: Uint8Array])[] =
  Object.entries(samples).map(([name, command]) => [name, encodeMetadataCommand(command)])
