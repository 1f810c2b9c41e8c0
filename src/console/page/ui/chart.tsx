import { texts } from '../common/language.ts';

const t = texts({
  collecting: ['Collecting samples…', '正在采样…'],
  seconds: [(n: number) => `last ${n} s`, (n: number) => `最近 ${n} 秒`],
  minutes: [(n: number) => `last ${n} min`, (n: number) => `最近 ${n} 分钟`],
  peak: [(value: string) => `peak ${value}`, (value: string) => `峰值 ${value}`],
});

const [WIDTH, HEIGHT] = [300, 60];

export interface Point {
  readonly atMs: number;
  readonly value: number;
}

/** A time series chart with a zero baseline. The caption shows the latest value. */
export function Chart({
  title,
  points,
  format,
}: {
  title: string;
  points: readonly Point[];
  format(value: number | undefined): string;
}) {
  const [first, last] = [points[0], points.at(-1)];
  const most = Math.max(0, ...points.map(({ value }) => value));
  const spanMs = first && last ? last.atMs - first.atMs : 0;
  const line = points
    .map(({ atMs, value }) => {
      const x = ((atMs - (first?.atMs ?? 0)) / (spanMs || 1)) * WIDTH;
      return `${x.toFixed(1)},${(HEIGHT - 1 - (value / (most || 1)) * (HEIGHT - 4)).toFixed(1)}`;
    })
    .join(' ');
  return (
    <figure class="chart card">
      <figcaption>
        <span class="faint">{title}</span>
        <strong>{format(last?.value)}</strong>
      </figcaption>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={title}>
        {spanMs > 0 && <polygon points={`0,${HEIGHT} ${line} ${WIDTH},${HEIGHT}`} />}
        <polyline points={line} />
      </svg>
      <small class="row between faint">
        {spanMs > 0 ? (
          <>
            <span>
              {spanMs < 120_000
                ? t.seconds(Math.round(spanMs / 1000))
                : t.minutes(Math.round(spanMs / 60_000))}
            </span>
            <span>{t.peak(format(most))}</span>
          </>
        ) : (
          t.collecting
        )}
      </small>
    </figure>
  );
}
