import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sweepSize } from '../../support/seeds.ts';
import { type Call, findNonLinearizable, isLinearization, type SequentialModel } from '../linearizability.ts';

type Input = { write: number } | 'read';

/** A number that is written and read. */
const register: SequentialModel<number, Input, number> = {
  initial: 0,
  apply(state, input, output) {
    if (input === 'read') return output === undefined || output === state ? state : undefined;
    return input.write;
  },
  key: String,
};

const write = (value: number, invokedAt: number, endedAt: number): Call<Input, number> => ({
  input: { write: value },
  output: 0,
  invokedAt,
  endedAt,
});
const read = (value: number, invokedAt: number, endedAt: number): Call<Input, number> => ({
  input: 'read',
  output: value,
  invokedAt,
  endedAt,
});
const unanswered = (value: number, invokedAt: number): Call<Input, number> => ({
  input: { write: value },
  output: undefined,
  invokedAt,
  endedAt: Number.POSITIVE_INFINITY,
});

const CASES: readonly { name: string; calls: readonly Call<Input, number>[]; isFine: boolean }[] = [
  { name: 'nothing', calls: [], isFine: true },
  { name: 'one after the other', calls: [write(1, 0, 1), read(1, 2, 3)], isFine: true },
  {
    name: 'a read of what was overwritten',
    calls: [write(1, 0, 1), write(2, 2, 3), read(1, 4, 5)],
    isFine: false,
  },
  { name: 'a read during a write, of the old', calls: [write(1, 0, 5), read(0, 1, 2)], isFine: true },
  { name: 'a read during a write, of the new', calls: [write(1, 0, 5), read(1, 1, 2)], isFine: true },
  { name: 'new, then old', calls: [write(1, 0, 9), read(1, 1, 2), read(0, 3, 4)], isFine: false },
  {
    name: 'two writes at once, read in either order, but not both',
    calls: [write(1, 0, 9), write(2, 0.5, 9.5), read(2, 10, 11), read(1, 12, 13)],
    isFine: false,
  },
  {
    name: 'a later call has to go first',
    calls: [write(1, 0, 9), write(2, 1, 8), read(2, 2, 3), read(1, 4, 5)],
    isFine: true,
  },
  { name: 'a value from nowhere', calls: [write(1, 0, 1), read(7, 2, 3)], isFine: false },
  {
    name: 'a write without a response that took effect',
    calls: [unanswered(1, 0), read(0, 1, 2), read(1, 3, 4)],
    isFine: true,
  },
  {
    name: 'a write without a response that did not',
    calls: [unanswered(1, 0), read(0, 1, 2), read(0, 3, 4)],
    isFine: true,
  },
  {
    name: 'a write without a response that came back',
    calls: [unanswered(1, 0), read(1, 1, 2), write(2, 3, 4), read(1, 5, 6)],
    isFine: false,
  },
];

describe('the linearizability check', () => {
  for (const { name, calls, isFine } of CASES) {
    it(`${isFine ? 'accepts' : 'rejects'}: ${name}`, () => {
      assert.equal(findNonLinearizable(register, calls) === undefined, isFine);
    });
  }

  it('handles a long history of overlapping calls', () => {
    const calls = Array.from({ length: sweepSize(30_000, 5000) }, (_, at) => write(at, at, at + 2.5));
    assert.equal(findNonLinearizable(register, calls), undefined);
    assert.notEqual(findNonLinearizable(register, [...calls, read(7, 40_000, 40_001)]), undefined);
  });

  it('handles a history with many calls of unknown outcome', () => {
    const calls = Array.from({ length: 2000 }, (_, at) => {
      if (at % 20 === 0) return [unanswered(-at, at * 4)];
      return [write(at, at * 4, at * 4 + 1), read(at, at * 4 + 2, at * 4 + 3)];
    }).flat();
    assert.equal(findNonLinearizable(register, [...calls, read(-40, 9000, 9001)]), undefined);
  });

  it('agrees with trying every order', () => {
    let seed = 1;
    const random = (bound: number): number => {
      seed = (Math.imul(seed, 1_103_515_245) + 12_345) & 0x7fff_ffff;
      return (seed >>> 8) % bound;
    };
    let rejected = 0;
    for (let round = 0; round < 2000; round++) {
      const calls: Call<Input, number>[] = [];
      for (let index = 0; index < 5; index++) {
        const invokedAt = random(10);
        const endedAt = invokedAt + 1 + random(6) + index / 10;
        const isRead = random(2) === 0;
        if (isRead) calls.push(read(random(3), invokedAt + index / 10, endedAt));
        else if (random(4) === 0) calls.push(unanswered(1 + random(2), invokedAt + index / 10));
        else calls.push(write(1 + random(2), invokedAt + index / 10, endedAt));
      }
      const expected = someOrderIsRight(calls, 0);
      rejected += expected ? 0 : 1;
      assert.equal(findNonLinearizable(register, calls) === undefined, expected, JSON.stringify(calls));
    }
    assert.ok(rejected > 100 && rejected < 1900, `${rejected} of 2000 rejected: the cases are of one kind`);
  });
});

function someOrderIsRight(rest: readonly Call<Input, number>[], state: number): boolean {
  if (rest.every(({ output }) => output === undefined)) return true;
  return rest.some((call) => {
    if (
      rest.some((other) => other !== call && other.output !== undefined && other.endedAt < call.invokedAt)
    ) {
      return false;
    }
    const after = register.apply(state, call.input, call.output);
    return (
      after !== undefined &&
      someOrderIsRight(
        rest.filter((other) => other !== call),
        after,
      )
    );
  });
}

describe('a witness', () => {
  it('is an order that keeps real time and is right for the model', () => {
    const calls = [write(1, 0, 9), write(2, 1, 8), read(2, 2, 3), read(1, 4, 5)] as const;
    const [one, two, readTwo, readOne] = calls;
    assert.ok(isLinearization(register, [two, readTwo, one, readOne]));
    assert.ok(!isLinearization(register, calls), 'a read of what was overwritten');
    const late = read(0, 6, 7);
    assert.ok(
      !isLinearization(register, [late, two, readTwo, one, readOne]),
      'it began when others had ended',
    );
  });
});

describe('many identical calls without a response', () => {
  const counter: SequentialModel<number, 'add' | 'read', number> = {
    initial: 0,
    apply: (state, input, output) => (input === 'add' ? state + 1 : output === state ? state : undefined),
    key: String,
  };
  const add = (invokedAt: number) =>
    ({ input: 'add', output: undefined, invokedAt, endedAt: Number.POSITIVE_INFINITY }) as const;
  const sees = (output: number, at: number) =>
    ({ input: 'read', output, invokedAt: at, endedAt: at + 1 }) as const;
  const adds = Array.from({ length: 60 }, (_, at) => add(at));

  it('are counted, not tried in all their combinations', () => {
    assert.equal(findNonLinearizable(counter, [...adds, sees(30, 100), sees(60, 110)]), undefined);
    assert.notEqual(findNonLinearizable(counter, [...adds, sees(30, 100), sees(29, 110)]), undefined);
  });

  it('take no effect before they began', () => {
    assert.equal(findNonLinearizable(counter, [add(0), sees(1, 2), add(5), sees(2, 7)]), undefined);
    assert.notEqual(findNonLinearizable(counter, [add(0), sees(2, 2), add(5)]), undefined);
  });
});
