import type { Failure } from '../../../../api/call.ts';
import { Trouble } from '../../../ui/notices.tsx';

interface Props {
  readonly failure: Failure | undefined;
  /** The page's own sentences, by error code. The server's messages are only in English. */
  readonly texts: Readonly<Record<string, string>>;
}

export function LabTrouble({ failure, texts }: Props) {
  const text = failure && texts[failure.code];
  if (text === undefined) return <Trouble failure={failure} />;
  return (
    <p class="notice bad" role="alert">
      {text}
    </p>
  );
}
