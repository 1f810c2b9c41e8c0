import { useState } from 'preact/hooks';
import type { LabSimulation } from '../api/lab-simulation.ts';
import { texts } from './common/language.ts';

const t = texts({
  slow: [
    "The lab's time is paused or slowed down, so this page may wait for the servers.",
    '实验室的时间已暂停或放慢，此页面可能需要等待服务器。',
  ],
  run: ['Run at normal speed', '以正常速度运行'],
});

/** For the pages of the lab's file that have no time controls. */
export function SlowTimeNotice({ simulation }: { simulation: LabSimulation }) {
  const [{ isPaused, speed }, setFrame] = useState(() => simulation.frame());
  if (!isPaused && speed >= 1) return null;
  const run = (): void => {
    simulation.set({ isPaused: false, speed: 1, isAutomatic: true });
    setFrame(simulation.frame());
  };
  return (
    <p class="notice warn">
      <span>{t.slow}</span>
      <button type="button" onClick={run}>
        {t.run}
      </button>
    </p>
  );
}
