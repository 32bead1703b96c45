// Builds the Debian system from which every guest starts, and keeps it in the tool cache. It has
// systemd, Docker and NFS, but neither schedd nor package sources.

import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { fetchIntoCache } from '#test-cluster/rig/servers/tool-cache'
import { runOnHost } from './host-tools.ts'

/** Debian 12 is the oldest release that the manual names. */
const suite = 'bookworm'

const packages = [
  'linux-image-cloud-amd64 tiny-initramfs systemd-sysv udev dbus e2fsprogs iproute2 procps curl',
  'docker.io apparmor iptables skopeo nfs-kernel-server',
].join(' ')

const files = {
  'etc/fstab': `/dev/vda / ext4 defaults 0 1
LABEL=supplies /media/supplies ext4 ro 0 0
LABEL=backups /mnt/backups ext4 nofail 0 2
`,
  'etc/hosts': '127.0.0.1 localhost\n',
  // An operator would confirm a downgrade or a purge at the terminal.
  'etc/apt/apt.conf.d/yes': 'APT::Get::Assume-Yes "true";\nDpkg::Use-Pty "false";\n',
  'etc/systemd/system/agent.service': `[Service]
ExecStart=/bin/bash /media/supplies/guest-files/agent.sh
User=root
WorkingDirectory=/root
[Install]
WantedBy=multi-user.target
`,
}

/** These would slow down every boot. The scenes that need Docker or NFS start it. */
const disabledUnits = [
  'docker.service docker.socket containerd.service',
  'nfs-server.service nfs-blkmap.service rpcbind.service rpcbind.socket',
  'apt-daily.timer apt-daily-upgrade.timer e2scrub_reap.service e2scrub_all.timer',
].join(' ')

const finishInChroot = `
  rm -f /etc/hostname /etc/resolv.conf /etc/apt/sources.list
  systemd-machine-id-setup
  mkdir -p /mnt/backups /media/supplies
  systemctl enable agent systemd-networkd systemd-network-generator
  systemctl disable ${disabledUnits}
  # The initial RAM disk needs the guest's drivers, and not those of the machine that builds it.
  mktirfs -o /initrd -m no -M no --include-modules=virtio_pci,virtio_blk "$(ls /lib/modules)"
  cp /boot/vmlinuz-* /kernel`

/** Returns a folder with the files `kernel`, `initrd` and `root.img`. */
export function buildBaseImage(): Promise<string> {
  return fetchIntoCache({
    tool: 'debian-guest',
    key: [suite, packages, JSON.stringify(files), finishInChroot],
    fetch: build,
    checkFetcher: () => {},
  })
}

async function build(folder: string): Promise<void> {
  const tree = join(folder, 'tree')
  fs.mkdirSync(folder)
  // If this machine's apt accepts a mirror whose index is an old snapshot, mmdebstrap must too.
  const validity = await runOnHost('apt-config', ['dump', 'Acquire::Check-Valid-Until'])
  const options = ['--variant=apt', `--aptopt=${validity.trim()}`, `--include=${packages}`]
  await runOnHost('mmdebstrap', [...options, suite, tree, await findMirror()])
  for (const [path, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(tree, path)), { recursive: true })
    fs.writeFileSync(join(tree, path), text)
  }
  await runOnHost('chroot', [tree, 'sh', '-ec', finishInChroot])
  for (const name of ['kernel', 'initrd']) fs.renameSync(join(tree, name), join(folder, name))
  await runOnHost('mke2fs', ['-q', '-t', 'ext4', '-d', tree, join(folder, 'root.img'), '12G'])
  await runOnHost('rm', ['-rf', '--one-file-system', tree])
}

async function findMirror(): Promise<string> {
  const query = ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian', 'Identifier: Packages']
  const [mirror] = (await runOnHost('apt-get', query)).split('\n')
  if (!mirror) throw new Error('apt knows no Debian mirror; run "apt-get update"')
  return mirror
}
