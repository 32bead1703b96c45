// Finds programs that are installed on this machine, and checks their versions.

import { spawnSync } from 'node:child_process'
import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { MissingTool } from './missing-tool.ts'

export interface VersionRequirement {
  /** The oldest acceptable version, as `major.minor`. By default, any version is accepted. */
  readonly versionMin?: string
  /** The arguments that make the program print its version. The default is `--version`. */
  readonly versionArgs?: readonly string[]
}

const versionTimeoutMs = 30_000

/** Finds the first suitable program with this name or path, on PATH or in the sbin folders. */
export function findInstalled(name: string, fit: VersionRequirement = {}): string | undefined {
  const folders = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin', '/sbin']
  return folders
    .filter((folder) => folder !== '')
    .map((folder) => resolve(folder, name))
    .find((path) => meetsRequirement(path, fit))
}

/** Finds a program that is never downloaded. Rejects with {@link MissingTool} if it is missing. */
export async function installed(name: string, fit: VersionRequirement = {}): Promise<string> {
  const path = findInstalled(name, fit)
  if (path !== undefined) return path
  const which = fit.versionMin === undefined ? '' : ` in version ${fit.versionMin} or later`
  throw new MissingTool(name, `not on PATH${which}`)
}

function meetsRequirement(
  path: string,
  { versionMin, versionArgs = ['--version'] }: VersionRequirement,
): boolean {
  if (!isExecutable(path)) return false
  if (versionMin === undefined) return true
  const asked = spawnSync(path, versionArgs, { encoding: 'utf8', timeout: versionTimeoutMs })
  const version = /\d+\.\d+/.exec(`${asked.stdout}${asked.stderr}`)?.[0]
  if (asked.status !== 0 || version === undefined) return false
  return version.localeCompare(versionMin, 'en', { numeric: true }) >= 0
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
