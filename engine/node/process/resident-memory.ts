// Measures the process's memory for its status report. On Linux that takes a file descriptor, and a
// node that has none left must still report, or its shards would seem to have no leader.

export function measureResidentMemory(): { readonly bytes: number; readonly warning?: string } {
  try {
    return { bytes: process.memoryUsage.rss() }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'EMFILE' && code !== 'ENFILE') throw error
    return { bytes: 0, warning: 'it has no file descriptors left: raise its limit of open files' }
  }
}
