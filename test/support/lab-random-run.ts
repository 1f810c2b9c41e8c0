import { LESSON_ACTIONS, type LessonId } from '../../src/console/api/lessons.ts';
import { SimRandom } from '../../src/env/sim/sim-random.ts';
import type { ConsoleCaller } from './console.ts';

const KAFKA = '--bootstrap-server localhost:9092';
const TYPED = [
  'zkCli.sh -server localhost:2182\ncreate -e -s /笔记 "<b id=planted>"\nls -w /',
  `kafka-topics.sh ${KAFKA} --create --topic notes --partitions 2 --replication-factor 2`,
  `kafka-console-producer.sh ${KAFKA} --topic orders\none\ntwo`,
  `kafka-console-consumer.sh ${KAFKA} --topic orders --from-beginning`,
];

type Call = ConsoleCaller['call'];

export interface RunDriver {
  readonly call: Call;
  /** Makes a call, and reads its response in the background. The lab may refuse it. */
  send(name: string, input: object): Promise<unknown>;
  /** Lets about this much simulated time pass. */
  advance(ms: number): Promise<unknown>;
}

/** Uses the buttons, the terminal and the calls of the console's other pages, in an order that the seed decides. */
export async function actRandomly(driver: RunDriver, seed: number, lesson: LessonId | null, count: number) {
  const { call, send, advance } = driver;
  const random = new SimRandom(seed);
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)] as T;
  const control = async () => {
    const { servers } = await call('lab.state', {});
    const { role, id, actions } = pick(servers);
    await send('lab.control', { role, id, action: pick(actions) });
  };
  const type = async () => {
    await send('lab.press', { tab: 1, key: 'Ctrl-C' });
    await send('lab.enter', { tab: 1, text: pick(TYPED) });
  };
  const actInLesson = async () => {
    for (const action of LESSON_ACTIONS)
      if (random.chance(0.6)) await send('lab.actInLesson', { lesson, action });
  };
  const choices = [
    control,
    control,
    type,
    () => send('lab.skip', { ms: 1 + random.below(20_000) }),
    () => send(pick(['overview', 'topics', 'groups']), {}),
    () => send(pick(['records.page', 'records.tail']), { topic: 'orders' }),
    ...(lesson === null
      ? [
          () => send('lab.addConsumer', {}),
          () => send('lab.removeConsumer', { name: 'consumer-1', kill: random.chance(0.5) }),
          () => send('lab.setSpeed', { name: 'shop', perSecond: random.below(6) }),
        ]
      : [actInLesson, actInLesson, () => send('lab.checkLesson', { lesson })]),
  ];
  for (let done = 0; done < count; done++) {
    await pick(choices)();
    if (random.chance(0.8)) await advance(random.between(1, 1200));
  }
}

/** What a replay must reproduce, besides the frame. */
export async function shownState(call: Call) {
  const { lines } = await call('lab.terminal', { tab: 1 });
  return {
    timeline: (await call('timeline', {})).page,
    picture: (await call('lab.picture', {})).picture,
    terminal: lines.map((line) => ({ ...line, id: 0 })),
  };
}
