// Tests in the product's folders import this file as `#test-tools`, to start a server or find a
// program. It is in a `testing/` folder because the build omits import aliases that point there.

export { condaProgram } from '../servers/conda-packages.ts'
export { debianPackages } from '../servers/debian-packages.ts'
export { findInstalled, installed } from '../servers/installed.ts'
export { orSkip } from '../servers/missing-tool.ts'
export { NameServer, type NameReply, type Zone } from '../servers/name-server.ts'
