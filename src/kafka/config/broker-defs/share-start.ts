import { invalidValue } from '../../../base/config-keys/config-error.ts';
import type { Validator } from '../../../base/config-keys/validators.ts';
import { isoDurationMs } from '../../../base/iso-duration.ts';
import { shortened } from '../../../base/shortened.ts';
import type { ShareStart } from '../../metadata/group-settings.ts';

const BY_DURATION = 'by_duration:';

/** Parses a value of `share.auto.offset.reset`. Throws ConfigError. */
export function shareStartOf(key: string, text: string): ShareStart {
  if (text === 'earliest' || text === 'latest') return { kind: text };
  const durationMs = text.startsWith(BY_DURATION) ? isoDurationMs(text.slice(BY_DURATION.length)) : undefined;
  if (durationMs !== undefined && durationMs >= 0 && durationMs <= Number.MAX_SAFE_INTEGER) {
    return { kind: 'by_duration', durationMs: Math.round(durationMs) };
  }
  throw invalidValue(
    key,
    text,
    `Invalid value \`${shortened(text)}\` for configuration ${key}. ` +
      "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'",
  );
}

export const shareStart: Validator = {
  text: '[latest, earliest, by_duration:PnDTnHnMn.nS]',
  check: (key, { value }) => void shareStartOf(key, String(value)),
};
