import { errorMessage } from '../../../base/error-message.ts';
import type { AllCalls as ConsoleCalls } from '../../api/all-calls.ts';
import type { CallKind, Failure, Given, Sent } from '../../api/call.ts';
import type { labCalls } from '../../api/lab.ts';
import type { labPictureCalls } from '../../api/lab-picture.ts';
import type { labTerminalCalls } from '../../api/lab-terminal.ts';
import { texts } from './language.ts';
import { pageLab } from './page-lab.ts';
import { currentToken, TOKEN_REFUSED } from './token.ts';

type AllCalls = ConsoleCalls & typeof labCalls & typeof labPictureCalls & typeof labTerminalCalls;

export type NameOf<Kind extends CallKind> = {
  [Name in keyof AllCalls]: AllCalls[Name]['kind'] extends Kind ? Name : never;
}[keyof AllCalls];
/** A form must pass `seen` to each call that takes it. It is undefined once the user has overridden a conflict. */
export type Input<Name extends keyof AllCalls> = Sent<AllCalls[Name]> &
  ('seen' extends keyof Sent<AllCalls[Name]> ? { readonly seen: string | undefined } : unknown);
export type Output<Name extends keyof AllCalls> = Given<AllCalls[Name]>;

const DOWNLOAD_LIFETIME_MS = 60_000;

const t = texts({
  unreachable: ['The console is not responding. Is it still running?', '控制台没有响应。它还在运行吗？'],
});

export class CallError extends Error {
  readonly code: string;

  constructor({ code, message }: Failure) {
    super(message);
    this.code = code;
  }
}

/** Converts any thrown value to a displayable failure. */
export function failureOf(error: unknown): Failure {
  if (error instanceof CallError) return error;
  return { code: 'ERROR', message: errorMessage(error) };
}

function unreachable(cause?: unknown): never {
  // The lab's file has no connection that could fail, so this is the handler's own error.
  if (pageLab !== undefined && cause !== undefined) throw cause;
  throw new CallError({ code: 'UNREACHABLE', message: t.unreachable });
}

async function post(name: string, input: unknown, signal: AbortSignal | null): Promise<Response> {
  const token = currentToken();
  const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
  const body = JSON.stringify(input);
  const request = { method: 'POST', headers, body, signal };
  const response = await (pageLab ?? window).fetch(`api/${name}`, request).catch(unreachable);
  if (response.ok) return response;
  if (response.status === 401) dispatchEvent(new Event(TOKEN_REFUSED));
  throw await errorOf(response);
}

async function errorOf(response: Response): Promise<CallError> {
  if (response.headers.get('Content-Type') !== 'application/json')
    return new CallError({ code: `HTTP_${response.status}`, message: response.statusText });
  return new CallError(((await response.json()) as { error: Failure }).error);
}

export async function call<Name extends NameOf<'read' | 'change' | 'download'>>(
  name: Name,
  input: Input<Name>,
  signal?: AbortSignal,
): Promise<Output<Name>> {
  return (await post(name, input, signal ?? null)).json();
}

/** Iterates over a streaming call. The server sends items only as fast as they are consumed. */
export async function* follow<Name extends NameOf<'stream'>>(
  name: Name,
  input: Input<Name>,
  signal: AbortSignal,
): AsyncGenerator<Output<Name>> {
  const { body } = await post(name, input, signal);
  const reader = (body ?? unreachable()).pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ; ) {
    const { done, value } = await reader.read().catch(unreachable);
    if (done) return;
    const [first = '', ...others] = value.split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const parsed = JSON.parse(line) as { item: Output<Name> } | { error: Failure };
      if ('error' in parsed) throw new CallError(parsed.error);
      yield parsed.item;
    }
  }
}

/** Starts a file download in the browser. */
export async function save<Name extends NameOf<'download'>>(name: Name, input: Input<Name>): Promise<void> {
  const { url } = (await (await post(name, input, null)).json()) as { url: string };
  const link = pageLab === undefined ? { href: url, download: '' } : await linkTo(await pageLab.fetch(url));
  Object.assign(document.createElement('a'), link).click();
}

/** The lab's file has no server to link to, so its downloads are collected in memory. */
async function linkTo(response: Response): Promise<{ href: string; download: string }> {
  if (!response.ok) throw await errorOf(response);
  const href = URL.createObjectURL(await response.blob());
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_LIFETIME_MS);
  const [, download = ''] = /filename="(.*)"/.exec(response.headers.get('Content-Disposition') ?? '') ?? [];
  return { href, download };
}
