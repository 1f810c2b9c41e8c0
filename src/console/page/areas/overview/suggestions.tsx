import { useRead } from '../../common/hooks.ts';
import { t } from './texts.ts';

/** The next step in a cluster without topics. */
export function Suggestions() {
  const { data: commands = [] } = useRead('suggestedCommands', {});
  if (commands.length === 0) return null;
  return (
    <div class="card">
      <p>{t.noTopicsYet}</p>
      <pre>{commands.join('\n')}</pre>
    </div>
  );
}
