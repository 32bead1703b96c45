// Moves settings between machines together with the files that they name. On the way, each file has
// a fixed name, such as `s3.secret`, and its setting is left out. The receiving machine stores the
// file in its own directory, and points the setting there.

import { Document } from 'yaml'
import { type NodeConfig, setupTools } from '#engine'
import { UsageError } from '../process/failure.ts'
import { type MachineFiles, readProtectedFile } from './machine-files.ts'

const { backupFileNames, keyFileNames, oldSecretsKeyForm } = setupTools

export type Settings = Readonly<Record<string, unknown>>
/** The contents of files, by their fixed names. */
export type FileTexts = Readonly<Record<string, string>>

/** The setting that names each file. Only `secrets.oldKeyFiles`, a list, is handled apart. */
export const fileSettings: Readonly<Record<string, string>> = {
  [keyFileNames.authority]: 'tls.authorityFile',
  [keyFileNames.authorityKey]: 'tls.authorityKeyFile',
  [keyFileNames.rootKey]: 'access.rootKeyFile',
  [keyFileNames.secretsKey]: 'secrets.keyFile',
  [backupFileNames.s3Secret]: 'backup.s3.secretAccessKeyFile',
  [backupFileNames.s3Authority]: 'backup.s3.authorityFile',
  'token-keys.json': 'access.tokens.keysFile',
  'oidc.secret': 'access.oidc.clientSecretFile',
}

/** Whether this is one of the cluster's own keys, which cannot be had again once it is lost. */
export const isClusterKey = (name: string): boolean =>
  Object.values<string>(keyFileNames).includes(name) || oldSecretsKeyForm.test(name)

/** Reads the files that the settings name, and returns the settings without those names. */
export function detachFiles(
  settings: Settings,
  { secrets }: Pick<NodeConfig, 'secrets'>,
): { readonly settings: Settings; readonly files: FileTexts } {
  const document = new Document(settings, { aliasDuplicateObjects: false })
  const files: Record<string, string> = {}
  for (const [at, path] of secrets.oldKeyFiles.entries()) {
    files[`secrets-old-${at + 1}.key`] = readProtectedFile(path)
  }
  for (const [name, setting] of Object.entries(fileSettings)) {
    const path = document.getIn(setting.split('.'))
    if (typeof path !== 'string') continue
    files[name] = readProtectedFile(path)
    document.deleteIn(setting.split('.'))
  }
  document.delete('secrets')
  return { settings: document.toJS() as Settings, files }
}

/** Stores the files whose names it knows. It refuses to replace a key of a cluster (SETUP-1). */
export function storeFiles(machine: MachineFiles, files: FileTexts): void {
  for (const [name, text] of Object.entries(files)) {
    if (!isClusterKey(name)) {
      if (Object.hasOwn(fileSettings, name)) machine.write(name, text)
    } else if (machine.writeIfMissing(name, text).trim() !== text.trim()) {
      const why = "it differs from the cluster's, and a key is never replaced"
      const remedy = 'move it away and run this again'
      throw new UsageError(`${machine.pathOf(name)} is in the way`, why, remedy)
    }
  }
}

/** Returns the settings with the paths that `storeFiles` gives to the files. */
export function attachFiles(machine: MachineFiles, settings: object, files: FileTexts): Settings {
  const document = new Document(settings, { aliasDuplicateObjects: false })
  for (const [name, setting] of Object.entries(fileSettings)) {
    if (Object.hasOwn(files, name)) document.setIn(setting.split('.'), machine.pathOf(name))
  }
  const oldKeys = Object.keys(files).filter((name) => oldSecretsKeyForm.test(name))
  const oldKeyFiles = oldKeys.map((name) => machine.pathOf(name))
  if (oldKeys.length > 0) document.setIn(['secrets', 'oldKeyFiles'], oldKeyFiles)
  return document.toJS() as Settings
}
