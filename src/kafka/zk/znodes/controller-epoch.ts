import { decimal } from './json.ts';

/** `/controller_epoch`: a plain number. Its znode version fences every controller write. */
export const controllerEpochPath = '/controller_epoch';

export function encodeControllerEpoch(epoch: number): Buffer {
  return Buffer.from(String(epoch));
}

export function decodeControllerEpoch(data: Buffer | null): number {
  return decimal(controllerEpochPath, (data ?? '').toString());
}
