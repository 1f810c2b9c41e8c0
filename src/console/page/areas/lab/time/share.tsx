import { useState } from 'preact/hooks';
import type { LabReplay, RunLink, RunRefusal } from '../../../../api/lab-replay.ts';
import { currentAddress, href } from '../../../common/address.ts';
import { FormDialog } from '../../../ui/forms.tsx';
import { t } from './replay-texts.ts';

export function ShareButton({ replay }: { replay: LabReplay }) {
  const [link, setLink] = useState<RunLink | RunRefusal>();
  const url = typeof link === 'object' ? urlOf(link) : '';
  return (
    <>
      <button type="button" title={t.link} onClick={() => void replay.link().then(setLink)}>
        {t.share}
      </button>
      {link !== undefined && (
        <FormDialog
          title={t.link}
          verb={t.copy}
          isDisabled={url === ''}
          onSubmit={() => copy(url)}
          onClose={() => setLink(undefined)}
        >
          {typeof link === 'string' ? (
            <p class="notice warn">{t[link]}</p>
          ) : (
            <>
              <input
                type="text"
                readOnly
                aria-label={t.link}
                value={url}
                onFocus={({ currentTarget }) => currentTarget.select()}
              />
              <p>{t.linkHint}</p>
              {location.protocol === 'file:' && <p>{t.fileHint}</p>}
            </>
          )}
        </FormDialog>
      )}
    </>
  );
}

/** Also has the chosen view, topic and event. */
function urlOf(link: RunLink): string {
  const url = new URL(location.href);
  url.hash = href('lab', { ...currentAddress().query, ...link });
  return url.href;
}

async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
  } catch (cause) {
    throw new Error(t.notCopied, { cause });
  }
}
