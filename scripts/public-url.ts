// The project's public address is one setting, SCHEDD_PUBLIC_URL, which names the web page of its
// repository. The packages and the site derive their links from it, and omit them if it is not set.

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { version } from './package-files.ts'
import { root } from './steps.ts'

export const publicUrl: string | undefined = parsePublicUrl(process.env['SCHEDD_PUBLIC_URL'])

function parsePublicUrl(text: string | undefined): string | undefined {
  if (!text) return undefined
  // A password in the address would be copied into every package.
  if (!/^https?:\/\/[^\s@?#]+$/.test(text)) {
    throw new Error("SCHEDD_PUBLIC_URL must be the repository's https:// address, without a login")
  }
  return text.replace(/(\.git)?\/?$/, '')
}

/** The fields of package.json that lead to the project. */
export const manifestLinks: object =
  publicUrl === undefined
    ? {}
    : { homepage: publicUrl, repository: { type: 'git', url: `git+${publicUrl}.git` } }

/** Returns the address of a file at this version's tag, in the layout of GitHub and GitLab. */
export function linkToSource(path: string): string | undefined {
  return publicUrl && `${publicUrl}/${path.endsWith('.png') ? 'raw' : 'blob'}/v${version}/${path}`
}

/** Reads a package's README, and makes its links absolute so that they work in a registry. */
export function readPublicReadme(path: string): string {
  return readFileSync(join(root, path), 'utf8').replaceAll(
    /```[^]*?```|(?<=\]\()(?![a-z]+:|#)([^)\s]+)/g,
    (found, target?: string) => (target && linkToSource(join(dirname(path), target))) ?? found,
  )
}
