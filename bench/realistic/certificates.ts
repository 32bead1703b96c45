// Tells every process of a realistic run where the certificate is that namespaces.ts has made. The
// receivers present it, and so do the senders if the receivers ask for one.

export const certificatesVariable = 'BENCH_CERTIFICATES'

export function findCertificates(): Record<
  'authorityFile' | 'certificateFile' | 'keyFile',
  string
> {
  return JSON.parse(process.env[certificatesVariable] ?? '') as ReturnType<typeof findCertificates>
}
