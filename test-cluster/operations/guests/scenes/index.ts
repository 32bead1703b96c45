// All scenes, in the order in which they start. The long ones and their prerequisites come first.

import type { Scene } from '../stage.ts'
import { backupDisk, upgradedBackupDisk } from './backup-disk.ts'
import { compose } from './compose.ts'
import { init, installPackage, service, tarball } from './installation.ts'
import { unsafeLocations } from './locations.ts'
import { powerCuts, reboot } from './power.ts'
import { restore } from './restore.ts'
import { threeMachines } from './three-machines.ts'
import { lastReleaseServer, upgrade } from './upgrade.ts'

export const scenes: readonly Scene[] = [
  installPackage,
  init,
  threeMachines,
  compose,
  lastReleaseServer,
  upgrade,
  upgradedBackupDisk,
  backupDisk,
  restore,
  powerCuts,
  service,
  unsafeLocations,
  reboot,
  tarball,
]
