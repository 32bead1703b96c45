// Starts a real RabbitMQ for tests from unpacked Debian packages. Erlang's port mapper is started
// separately, because one that the server started would outlive it.

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { debianPackages } from './debian-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/**
 * Starts a server with the user and password `guest`. Durable queues survive a crash. `settings`
 * are lines of its configuration file.
 */
export async function startRabbitmq(settings: readonly string[] = []): Promise<ServerProcess> {
  // Never use the program on PATH, which wraps the system service with its user and folders.
  const { root, env } = await debianPackages(['rabbitmq-server'])
  const erlang = join(root, 'usr/lib/erlang')
  const [port = 0, mapperPort = 0, peerPort = 0] = await freePorts(3)
  const folder = serverFolder('rabbitmq')
  const home = join(folder, 'home')
  const runtime = findRuntimeFolder(erlang)
  mkdirSync(home)
  // Debian's `erl` has its installation path hard-coded, so replace it with our own script.
  const exports = `export ROOTDIR='${erlang}' BINDIR='${runtime}' EMU=beam PROGNAME=erl`
  const script = `#!/bin/sh\n${exports}\nexec '${runtime}/erlexec' "$@"\n`
  writeFileSync(join(home, 'erl'), script, { mode: 0o755 })
  writeFileSync(join(folder, 'rabbitmq.conf'), `${settings.join('\n')}\n`)
  const common = {
    ...env,
    HOME: home,
    ERL_EPMD_PORT: `${mapperPort}`,
    ERL_EPMD_ADDRESS: '127.0.0.1',
  }
  const mapper = new ServerProcess({
    port: mapperPort,
    folder,
    command: { file: join(runtime, 'epmd'), args: [], env: common },
  })
  await mapper.start()
  const programs = join(root, 'usr/lib/rabbitmq/lib')
  const [version = ''] = readdirSync(programs)
  const server = new ServerProcess({
    port,
    folder,
    command: {
      file: join(programs, version, 'sbin/rabbitmq-server'),
      args: [],
      env: {
        ...common,
        PATH: `${home}:${join(erlang, 'bin')}:${process.env['PATH']}`,
        RABBITMQ_NODENAME: `test-${port}@localhost`,
        RABBITMQ_NODE_IP_ADDRESS: '127.0.0.1',
        RABBITMQ_NODE_PORT: `${port}`,
        RABBITMQ_DIST_PORT: `${peerPort}`,
        RABBITMQ_MNESIA_BASE: join(folder, 'data'),
        RABBITMQ_LOG_BASE: join(folder, 'log'),
        RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'plugins'),
        RABBITMQ_CONF_ENV_FILE: '/dev/null',
        RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf'),
        // This makes the start script exec the server, so that signals reach the server itself.
        RUNNING_UNDER_SYSTEMD: '1',
      },
    },
    stopAfter: mapper,
  })
  await server.start()
  return server
}

function findRuntimeFolder(erlang: string): string {
  const name = readdirSync(erlang).find((each) => each.startsWith('erts-')) ?? ''
  return join(erlang, name, 'bin')
}
