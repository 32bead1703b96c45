// The template of the service unit, for a machine's second and later nodes. It is derived from
// deploy/schedd.service, so that both always have the same limits and protections.

export function unitTemplate(unit: string): string {
  return unit
    .replace(/^Description=schedd,/m, 'Description=schedd %i,')
    .replaceAll('/etc/schedd/schedd.yaml', '/etc/schedd/schedd-%i.yaml')
    .replace(/^StateDirectory=schedd$/m, 'StateDirectory=schedd-%i')
}
