import type { ByteStore } from '../core/store.ts';
import type { Scope } from './scope.ts';

/** Records a store's writes in the undo log. An error of the storage is no record's fault, so it fails the task. */
export function undoableBytes(bytes: ByteStore, scope: Scope): ByteStore {
  const { undo } = scope;
  if (undo === undefined) return bytes;
  return {
    get(key) {
      try {
        return bytes.get(key);
      } catch (error) {
        return scope.fail(error);
      }
    },
    put(key, value) {
      try {
        if (undo.isInAttempt) {
          const old = bytes.get(key) ?? null;
          undo.add(() => bytes.put(key, old));
        }
        bytes.put(key, value);
      } catch (error) {
        scope.fail(error);
      }
    },
    *range(from, to, reverse) {
      try {
        yield* bytes.range(from, to, reverse);
      } catch (error) {
        scope.fail(error);
      }
    },
    lowestKeys(count) {
      try {
        return bytes.lowestKeys(count);
      } catch (error) {
        return scope.fail(error);
      }
    },
  };
}
