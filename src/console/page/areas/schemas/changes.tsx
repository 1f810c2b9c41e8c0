import { useState } from 'preact/hooks';
import { COMPATIBILITY_LEVELS, type CompatibilityLevel } from '../../../api/schemas.ts';
import { versionOf } from '../../../api/seen.ts';
import { call } from '../../common/calls.ts';
import { ChangeButton } from '../../ui/forms.tsx';
import { Text } from '../../ui/text.tsx';
import { t } from './texts.ts';

interface LevelProps {
  /** The subject's own level. */
  readonly own: CompatibilityLevel | null;
  readonly global: CompatibilityLevel;
}

export function Level({ own, global }: LevelProps) {
  return (
    <span class={own === null ? 'faint' : undefined} title={t[own ?? global]}>
      {own ?? `${global} (${t.global})`}
    </span>
  );
}

/** Sets the level of a subject or, without one, the global level. */
export function SetLevel({
  subject,
  own,
  global,
  onChange,
}: LevelProps & { subject?: string; onChange(): void }) {
  const choices = [...(subject === undefined ? [] : [null]), ...COMPATIBILITY_LEVELS];
  return (
    <ChangeButton
      label={t.setLevel}
      title={subject === undefined ? t.globalLevel : <Text>{`${t.compatibility}: ${subject}`}</Text>}
      verb={t.save}
      seen={versionOf(own)}
      onSubmit={({ level }, seen) =>
        call('setCompatibility', { subject, seen, level: choices.find((one) => one === level) ?? null }).then(
          onChange,
        )
      }
    >
      <Levels choices={choices} own={own} global={global} />
    </ChangeButton>
  );
}

function Levels({ choices, own, global }: LevelProps & { choices: readonly (CompatibilityLevel | null)[] }) {
  // A change by somebody else must not replace the user's choice.
  const [initial] = useState(own);
  return (
    <>
      {choices.map((level) => (
        <label key={level} class="level">
          <input type="radio" name="level" value={level ?? ''} defaultChecked={level === initial} />
          <span>
            {level ?? t.useGlobal(global)}
            {level && <small class="faint">{t[level]}</small>}
          </span>
        </label>
      ))}
    </>
  );
}

interface DeleteProps {
  readonly subject: string;
  /** Default: all versions. */
  readonly version?: number;
  /** It is soft-deleted, so only a permanent deletion is left. */
  readonly isDeleted: boolean;
  readonly stamp: string;
  onDeleted(permanent: boolean): void;
}

export function Delete({ subject, version, isDeleted, stamp, onDeleted }: DeleteProps) {
  const label = version === undefined ? t.deleteSubject : t.deleteVersion;
  return (
    <ChangeButton
      isDangerous
      label={label}
      title={<Text>{`${label}: ${subject}${version === undefined ? '' : ` (v${version})`}`}</Text>}
      verb={isDeleted ? t.permanently : t.delete}
      seen={stamp}
      onSubmit={async (values, seen) => {
        const permanent = isDeleted || values['permanent'] !== undefined;
        await call('deleteSchema', { subject, version, seen, permanent });
        onDeleted(permanent);
      }}
    >
      {isDeleted ? <p class="notice warn">{t.hardDelete}</p> : <Permanence />}
    </ChangeButton>
  );
}

function Permanence() {
  const [isPermanent, setPermanent] = useState(false);
  return (
    <>
      <label class="row">
        <input
          type="checkbox"
          name="permanent"
          onChange={(event) => setPermanent(event.currentTarget.checked)}
        />
        {t.permanently}
      </label>
      <p class={isPermanent ? 'notice warn' : 'notice'}>{isPermanent ? t.hardDelete : t.softDelete}</p>
    </>
  );
}
