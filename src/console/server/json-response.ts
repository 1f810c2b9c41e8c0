import type { HttpResponse } from '../../http/http-server.ts';

export function json(status: number, value: unknown): HttpResponse {
  return { status, contentType: 'application/json', body: JSON.stringify(value) };
}
