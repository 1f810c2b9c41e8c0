import type { LabServer, LabState } from '../../../api/lab.ts';
import type { Picture, PictureBroker, PictureKeeper } from '../../../api/picture.ts';
import { call } from '../../common/calls.ts';
import { Text } from '../../ui/text.tsx';
import { t } from './texts.ts';

/** Makes a change, shows its error if any, and reads the lab's state again. */
export type Act = (change: () => Promise<unknown>) => void;

/** What has been done to a server, and the actions that apply now. */
export function ServerButtons({ server, act }: { server: LabServer; act: Act }) {
  const { role, id, state, isPaused, isIsolated, actions, failure } = server;
  return (
    <>
      {(state !== 'running' || isPaused || isIsolated) && (
        <div class="row lab-faults">
          {state !== 'running' && (
            <span class={`badge ${state === 'down' ? 'bad' : 'warn'}`}>{t[state]}</span>
          )}
          {isPaused && <span class="badge warn">{t.paused}</span>}
          {isIsolated && <span class="badge warn">{t.isolated}</span>}
          {failure !== null && (
            <small>
              <Text>{failure}</Text>
            </small>
          )}
        </div>
      )}
      {actions.map((action) => (
        <button
          // The same element serves both directions, so that it keeps the focus.
          key={{ resume: 'pause', heal: 'isolate' }[action as string] ?? action}
          type="button"
          class={action === 'kill' ? 'destructive' : undefined}
          aria-label={`${t[action]} ${t[role](id)}`}
          onClick={() => act(() => call('lab.control', { role, id, action }))}
        >
          {t[action]}
        </button>
      ))}
    </>
  );
}

/** Adds the servers that the console has never reached, so that each server has its buttons in every state. */
export function withAllServers(picture: Picture, { servers }: LabState): Picture {
  const keeperOf = ({ id, address }: LabServer): PictureKeeper => {
    const seen = picture.keepers.find((keeper) => keeper.address === address);
    return { address, isReachable: false, role: 'unknown', zxid: null, ...seen, id };
  };
  const brokerOf = ({ id, address }: LabServer): PictureBroker => {
    const seen = picture.brokers.find((broker) => broker.id === id);
    return { id, rack: null, state: 'unreachable', leaders: 0, replicas: 0, ...seen, address };
  };
  const others = picture.brokers.filter(
    ({ id }) => !servers.some((each) => isBroker(each) && each.id === id),
  );
  // The brokers' cards already say that they are not running.
  const hasNoBroker = servers.filter(isBroker).every(({ state }) => state === 'down');
  return {
    ...picture,
    failures: picture.failures.filter(({ code }) => !(hasNoBroker && code === 'UNREACHABLE')),
    keepers: servers.filter((server) => !isBroker(server)).map(keeperOf),
    brokers: [...servers.filter(isBroker).map(brokerOf), ...others],
  };
}

function isBroker({ role }: LabServer): boolean {
  return role === 'broker';
}
