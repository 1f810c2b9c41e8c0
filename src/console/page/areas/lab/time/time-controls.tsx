import { useState } from 'preact/hooks';
import { MAX_STEP_MS, type PageLab, SPEEDS } from '../../../../api/lab-simulation.ts';
import { texts } from '../../../common/language.ts';
import { pageLab } from '../../../common/page-lab.ts';
import { time } from '../../../ui/format.ts';
import { useEachFrame } from '../common/frame.ts';
import { ShareButton } from './share.tsx';

const t = texts({
  time: ['Time', '时间'],
  pause: ['Pause time', '暂停时间'],
  run: ['Run', '继续运行'],
  back: ['Previous message', '上一条消息'],
  noEarlier: ['No earlier message is stored', '没有保存更早的消息'],
  step: ['Next message', '下一条消息'],
  stepHint: [
    'Runs until the next message arrives or is sent, and pauses there',
    '运行到下一条消息到达或发出，然后暂停',
  ],
  speed: ['Speed of time', '时间速度'],
  automatic: ['Auto', '自动'],
  automaticHint: [
    'Slows the time while a message that the lesson is about travels',
    '与本课有关的消息在传输时，自动放慢时间',
  ],
  heartbeats: ['Heartbeats', '心跳'],
  heartbeatsHint: ['Also shows pings, heartbeats and empty fetches', '同时显示 ping、心跳和空的拉取'],
  noMessage: [
    (seconds: number) => `No message in ${seconds} s`,
    (seconds: number) => `${seconds} 秒内没有消息`,
  ],
});

interface Props {
  /** The time of the chosen event, which the clock then shows. */
  readonly eventMs: number | undefined;
}

/** Renders nothing in the live lab, whose outside clients run in real time. */
export function TimeControls(props: Props) {
  return pageLab === undefined ? null : <Controls {...pageLab} {...props} />;
}

function Controls({ simulation, replay, eventMs }: PageLab & Props) {
  const { isPaused, speed, currentSpeed, isAutomatic, showsHeartbeats } = simulation.frame();
  const [, setRendered] = useState('');
  const [hadMessage, setHadMessage] = useState(true);
  const [oldestRevision, setOldestRevision] = useState<number>();
  const stepBack = () => {
    setHadMessage(true);
    if (!replay.stepBack()) setOldestRevision(simulation.frame().revision);
  };
  useEachFrame((frame) => {
    if (!frame.isPaused || frame.revision !== oldestRevision) setOldestRevision(undefined);
    setRendered(
      [frame.isPaused, frame.speed, frame.currentSpeed, frame.isAutomatic, frame.showsHeartbeats].join(),
    );
    if (!frame.isPaused || frame.messages.length > 0) setHadMessage(true);
  });
  return (
    <fieldset class="row time-controls" aria-label={t.time}>
      <button
        type="button"
        class={isPaused ? 'time-pause primary' : 'time-pause'}
        onClick={() => simulation.set({ isPaused: !simulation.frame().isPaused })}
      >
        {isPaused ? t.run : t.pause}
      </button>
      <button type="button" title={t.back} aria-label={t.back} onClick={stepBack}>
        ←
      </button>
      <button type="button" title={t.stepHint} onClick={() => void simulation.step().then(setHadMessage)}>
        {t.step}
      </button>
      <input
        type="range"
        min={0}
        max={SPEEDS.length - 1}
        value={SPEEDS.indexOf(speed)}
        title={t.speed}
        aria-label={t.speed}
        aria-valuetext={speedText(speed)}
        onInput={({ currentTarget }) =>
          simulation.set({ speed: SPEEDS[currentTarget.valueAsNumber] ?? speed })
        }
      />
      <span class="mono time-speed" aria-hidden="true">
        {speedText(currentSpeed)}
      </span>
      <label title={t.automaticHint}>
        <input
          type="checkbox"
          checked={isAutomatic}
          onChange={({ currentTarget }) => simulation.set({ speed: 1, isAutomatic: currentTarget.checked })}
        />
        {t.automatic}
      </label>
      <ClusterTime eventMs={eventMs} />
      <label title={t.heartbeatsHint}>
        <input
          type="checkbox"
          checked={showsHeartbeats}
          onChange={({ currentTarget }) => simulation.set({ showsHeartbeats: currentTarget.checked })}
        />
        {t.heartbeats}
      </label>
      <ShareButton replay={replay} />
      <span class="time-status" role="status">
        {oldestRevision === undefined ? null : t.noEarlier}
        {hadMessage ? null : t.noMessage(MAX_STEP_MS / 1000)}
      </span>
    </fieldset>
  );
}

function speedText(speed: number): string {
  return speed < 1 ? `1/${Math.round(1 / speed)}×` : `${speed}×`;
}

/** Has milliseconds only while they are slow enough to read. */
function ClusterTime({ eventMs }: Props) {
  const [text, setText] = useState('');
  useEachFrame(({ nowMs, isPaused, currentSpeed }) => {
    const [, timeOfDay = ''] = time(eventMs ?? nowMs).split(' ');
    setText(isPaused || currentSpeed < 1 ? timeOfDay : timeOfDay.replace(/\..*/, ''));
  });
  return <time class="mono faint">{text}</time>;
}
