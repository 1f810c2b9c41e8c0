import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { LabMessage } from '../../../../api/lab-simulation.ts';
import { Text } from '../../../ui/text.tsx';
import { anchorOf, anchorsOf } from '../common/anchors.ts';
import { candidateStyle } from '../common/candidate-style.ts';
import { useFrame } from '../common/frame.ts';
import { type Label, type Point, placed, type Route, routeOf, widthOf } from './geometry.ts';
import { labelOf, t } from './labels.ts';

/** From this speed on, a message lasts about one frame, and would only flicker. */
const TOO_FAST = 1;
const MAX_DRAWN = 60;

interface Drawn {
  readonly key: string;
  readonly message: LabMessage;
  readonly route: Route;
  readonly text: string;
  readonly label: Label;
}

/** Draws the messages on the simulated network over the picture that contains it. */
export function Messages() {
  const frame = useFrame();
  const layer = useRef<HTMLDivElement>(null);
  const [, setResizes] = useState(0);
  // A resize moves the anchors, even while the time is paused.
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setResizes((count) => count + 1));
    if (layer.current !== null) observer.observe(layer.current);
    return () => observer.disconnect();
  }, []);
  if (frame === undefined) return null;
  const messages = frame.isPaused || frame.currentSpeed < TOO_FAST ? frame.messages.slice(0, MAX_DRAWN) : [];
  const drawn =
    messages.length === 0 || layer.current === null ? [] : layOut(messages, centersIn(layer.current));
  const elsewhere = messages.length - new Set(drawn.map(({ message }) => message)).size;
  return (
    <div class="lab-messages" ref={layer}>
      <svg aria-hidden="true">
        {drawn.map(({ key, message, route: { start, end, degrees } }) => (
          <g key={key} data-kind={message.kind} style={styleOf(message)}>
            <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
            <path d="M7 0l-11-5v10z" transform={`translate(${end.x} ${end.y}) rotate(${degrees})`} />
          </g>
        ))}
      </svg>
      <ul aria-label={t.inFlight}>
        {drawn.map(({ key, message, text, label }) => (
          <li
            key={key}
            data-kind={message.kind}
            title={`${anchorOf(message.from)} → ${anchorOf(message.to)}`}
            style={{ ...styleOf(message), left: `${label.x}px`, top: `${label.y}px` }}
          >
            <Text>{text}</Text>
          </li>
        ))}
      </ul>
      {frame.isPaused && elsewhere > 0 && <small>{t.elsewhere(elsewhere)}</small>}
    </div>
  );
}

function styleOf(message: LabMessage): Record<string, number> {
  return message.kind === 'vote' ? candidateStyle(message.leader) : {};
}

function centersIn(layer: HTMLElement): Map<string | null, Point> {
  const origin = layer.getBoundingClientRect();
  const anchors = [...(layer.parentElement?.querySelectorAll('[data-anchor]') ?? [])];
  const shown = anchors.filter((element) => element.getClientRects().length > 0);
  return new Map(
    shown.map((element) => {
      const { x, y, width, height } = element.getBoundingClientRect();
      return [
        element.getAttribute('data-anchor'),
        { x: x + width / 2 - origin.x, y: y + height / 2 - origin.y },
      ];
    }),
  );
}

/** A Kafka message is drawn once for each of its partitions. */
function layOut(messages: readonly LabMessage[], centers: ReadonlyMap<string | null, Point>): Drawn[] {
  const drawn: Drawn[] = [];
  for (const message of messages) {
    const partitions = 'partitions' in message ? message.partitions : [undefined];
    for (const [at, partition] of partitions.entries()) {
      const [from, to] = [message.from, message.to].map((end) =>
        anchorsOf(message, end, partition)
          .map((name) => centers.get(name))
          .find(Boolean),
      );
      if (from === undefined || to === undefined) continue;
      const text = labelOf(message);
      const width = widthOf(text);
      const route = routeOf(from, to, message.progress, width);
      const label = placed(
        { ...route.position, width },
        drawn.map((each) => each.label),
      );
      drawn.push({ key: `${message.id} ${at}`, message, route, text, label });
    }
  }
  return drawn;
}
