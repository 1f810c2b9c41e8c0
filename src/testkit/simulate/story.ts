const MAX_KEPT = 10_000;
const SHOWN = { happening: 20, output: 8 } as const;
const MAX_LINE_LENGTH = 200;

/** `output` is what programs have logged. */
type Kind = keyof typeof SHOWN;

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}

/** What has happened in a run, for people. */
export class Story {
  private readonly lines: { readonly kind: Kind; readonly text: string }[] = [];
  private readonly nowMs: () => number;
  private readonly echo: ((line: string) => void) | undefined;

  constructor(nowMs: () => number, echo?: (line: string) => void) {
    this.nowMs = nowMs;
    this.echo = echo;
  }

  tell(what: string, kind: Kind = 'happening'): void {
    const text = `${seconds(this.nowMs()).padStart(10)}  ${what}`;
    this.echo?.(text);
    this.lines.push({ kind, text });
    if (this.lines.length <= MAX_KEPT) return;
    // A chatty program does not crowd out the faults.
    this.lines.splice(0, this.lines.length, ...this.latest());
  }

  /** The last lines of each kind, in their order. */
  ending(): string[] {
    return this.latest().map(({ text }) => {
      const [first = ''] = text.split('\n', 1);
      return first.length > MAX_LINE_LENGTH || first !== text
        ? `${first.slice(0, MAX_LINE_LENGTH)}...`
        : text;
    });
  }

  private latest() {
    const left: Record<Kind, number> = { ...SHOWN };
    return this.lines
      .toReversed()
      .filter(({ kind }) => left[kind]-- > 0)
      .reverse();
  }
}
