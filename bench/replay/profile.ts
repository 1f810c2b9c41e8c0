/** Lists the functions of this thread that allocate most or run longest. */
import type { HeapProfiler, Runtime } from 'node:inspector';
import { Session } from 'node:inspector/promises';

export type ProfileKind = 'heap' | 'cpu';

const SHOWN = 40;

type Weighted = readonly [frame: Runtime.CallFrame, weight: number];

/** A built-in function's allocations count for its caller. */
function allocations(node: HeapProfiler.SamplingHeapProfileNode, caller = node.callFrame): Weighted[] {
  const frame = node.callFrame.url.startsWith('file:') ? node.callFrame : caller;
  return [[frame, node.selfSize], ...node.children.flatMap((child) => allocations(child, frame))];
}

function ranking(frames: readonly Weighted[]): string {
  const weights = new Map<string, number>();
  let total = 0;
  for (const [{ functionName, url }, weight] of frames) {
    if (functionName === '(idle)') continue;
    const name = `${functionName || '(anonymous)'}  ${url.replace(/.*\/src\//, '')}`;
    weights.set(name, (weights.get(name) ?? 0) + weight);
    total += weight;
  }
  const heaviest = [...weights].sort(([, a], [, b]) => b - a).slice(0, SHOWN);
  return heaviest
    .map(([name, weight]) => `${((100 * weight) / total).toFixed(1).padStart(7)} %  ${name}`)
    .join('\n');
}

/** Resolves to a function that ends the profile and returns the list. */
export async function startProfile(kind: ProfileKind): Promise<() => Promise<string>> {
  const session = new Session();
  session.connect();
  if (kind === 'heap') {
    const collected = { includeObjectsCollectedByMinorGC: true, includeObjectsCollectedByMajorGC: true };
    await session.post('HeapProfiler.startSampling', { samplingInterval: 8192, ...collected });
  } else {
    await session.post('Profiler.enable');
    await session.post('Profiler.setSamplingInterval', { interval: 200 });
    await session.post('Profiler.start');
  }
  return async () => {
    const frames =
      kind === 'heap'
        ? allocations((await session.post('HeapProfiler.stopSampling')).profile.head)
        : (await session.post('Profiler.stop')).profile.nodes.map(
            ({ callFrame, hitCount = 0 }): Weighted => [callFrame, hitCount],
          );
    session.disconnect();
    return ranking(frames);
  };
}
