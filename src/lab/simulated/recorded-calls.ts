import type { PageLab } from '../../console/api/lab-simulation.ts';
import type { Input } from './recording/recording.ts';
import type { SimulatedClock } from './simulated-clock.ts';

interface Dependencies {
  readonly clock: SimulatedClock;
  readonly serve: PageLab['fetch'];
  /** Called just before an input takes effect. */
  record(input: Input): void;
}

interface OpenCall {
  readonly aborter: AbortController;
  /** Of a response that is produced while it is read. */
  reader?: ReadableStreamDefaultReader<Uint8Array>;
}

/** Turns all that the page does with a call into inputs at known times, and applies such inputs again. */
export class RecordedCalls {
  private readonly deps: Dependencies;
  private readonly open = new Map<number, OpenCall>();
  private count = 0;

  constructor(deps: Dependencies) {
    this.deps = deps;
  }

  fetch(path: string, body: string, signal: AbortSignal | null | undefined): Promise<Response> {
    const { clock } = this.deps;
    return clock.whenSettled(async () => {
      signal?.throwIfAborted();
      const call = this.count;
      const abort = (): Promise<void> => clock.whenSettled(() => this.abort(call));
      signal?.addEventListener('abort', abort);
      const response = await this.call(path, body);
      if (!isStreamed(path, response)) {
        signal?.removeEventListener('abort', abort);
        return response;
      }
      const stream = new ReadableStream<Uint8Array>({
        pull: async (controller) => {
          const chunk = await clock.whenSettled(() => this.read(call));
          signal?.throwIfAborted();
          if (chunk === undefined) controller.close();
          else controller.enqueue(chunk);
        },
        cancel: abort,
      });
      return new Response(stream, response);
    });
  }

  apply(input: Input): void {
    if (input.kind === 'abort') this.abort(input.call);
    // Results and errors were for the page that made the call.
    else
      void Promise.allSettled([
        input.kind === 'call' ? this.call(input.path, input.body) : this.read(input.call),
      ]);
  }

  /** Ends the streams that a replay has left without a reader. */
  abortStreams(): void {
    for (const [call, { reader }] of this.open) if (reader !== undefined) this.abort(call);
  }

  private async call(path: string, body: string): Promise<Response> {
    this.deps.record({ kind: 'call', path, body });
    const call = this.count++;
    const open: OpenCall = { aborter: new AbortController() };
    this.open.set(call, open);
    const response = await this.deps.serve(path, { body, signal: open.aborter.signal });
    if (response.body !== null && isStreamed(path, response)) open.reader = response.body.getReader();
    else this.open.delete(call);
    return response;
  }

  private async read(call: number): Promise<Uint8Array | undefined> {
    const reader = this.open.get(call)?.reader;
    if (reader === undefined) return undefined;
    this.deps.record({ kind: 'read', call });
    const { done, value } = await reader.read();
    if (done) this.open.delete(call);
    return value;
  }

  private abort(call: number): void {
    const open = this.open.get(call);
    if (open === undefined) return;
    this.deps.record({ kind: 'abort', call });
    this.open.delete(call);
    open.aborter.abort();
    // This rejects if the stream has failed, which its last read has reported.
    void Promise.allSettled([open.reader?.cancel()]);
  }
}

function isStreamed(path: string, { headers }: Response): boolean {
  return path.startsWith('download/') || headers.get('Content-Type') === 'application/x-ndjson';
}
