/** Parses `-Dname=value` flags as Java system properties. The last value of a name wins. */
export function systemProperties(flags: readonly string[]): Map<string, string> {
  const properties = new Map<string, string>();
  for (const flag of flags) {
    const match = /^-D([^=\s]+)(?:=(.*))?$/s.exec(flag);
    if (match?.[1] !== undefined) properties.set(match[1], match[2] ?? '');
  }
  return properties;
}

/** Splits a variable such as SERVER_JVMFLAGS at whitespace, as the shell does. */
export function splitFlags(text: string | undefined): string[] {
  return (text ?? '').split(/\s+/).filter((flag) => flag !== '');
}
