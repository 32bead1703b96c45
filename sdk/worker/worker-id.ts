// Makes the default id of a worker, which no other process will ever have.

import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'

export function newWorkerId(): string {
  const host = hostname().replaceAll(/[^A-Za-z0-9_.-]/g, '-')
  return `${host.slice(0, 80)}:${process.pid}:${randomUUID().slice(0, 8)}`
}
