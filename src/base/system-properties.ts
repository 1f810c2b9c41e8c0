/** `-Dname=value` flags as Java system properties, the last of a name counting; quotes around a value go. */
export function systemProperties(flags: readonly string[]): Map<string, string> {
  const properties = new Map<string, string>();
  for (const flag of flags) {
    const match = /^-D([^=\s]+)(?:=(.*))?$/s.exec(flag);
    if (match?.[1] !== undefined) properties.set(match[1], match[2] ?? '');
  }
  return properties;
}

/** A variable such as SERVER_JVMFLAGS, cut at its blanks as the shell does. */
export function splitFlags(text: string | undefined): string[] {
  return (text ?? '').split(/\s+/).filter((flag) => flag !== '');
}
