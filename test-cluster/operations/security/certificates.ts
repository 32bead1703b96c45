// Makes a CA and the certificates of a test cluster's nodes.

import { readFileSync } from 'node:fs'
import type { TestContext } from 'node:test'
import { makeCa, makeNodeCertificate } from '#engine'
import { temporaryDirectory } from '#engine/testing/solo-shard'

interface Certificates {
  readonly directory: string
  readonly authorityFile: string
  readonly authority: string
  /** Returns the `tls` section of a node's configuration. */
  readonly tls: (node: number) => object
}

/** `clients` is the value of the setting `tls.clients`. */
export function makeCertificates(t: TestContext, clients = 'required'): Certificates {
  const directory = temporaryDirectory(t)
  const subject = { cluster: 'local', days: 90 }
  const { certificateFile: authorityFile } = makeCa(directory, subject)
  const tls = (node: number): object => ({
    ...makeNodeCertificate(directory, { ...subject, node, hosts: ['127.0.0.1'] }),
    authorityFile,
    clients,
  })
  return { directory, authorityFile, authority: readFileSync(authorityFile, 'utf8'), tls }
}
