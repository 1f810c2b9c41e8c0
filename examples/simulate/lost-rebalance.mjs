// Counts are kept in memory for each partition, and nobody listens to rebalances: a partition that has been with another
// member comes back to a count that is out of date.
const forgetNothing = () => ({});
const forgetWhatChangesHands = (cache) => ({
  onAssigned: (partitions) => {
    for (const { partition } of partitions) cache.delete(partition);
  },
});

const counting = (listenerOf) => ({
  topics: { clicks: 2 },
  program(world) {
    const clicks = world.feed('clicks', 15);
    // A table with a row for each partition. `next` is the offset of the first click that is not counted.
    const table = [0, 1].map(() => ({ count: 0, next: 0 }));
    const main = async (self) => {
      const cache = new Map();
      const consumer = self.consumer({
        groupId: 'counting',
        rebalanceListener: listenerOf(cache),
        sessionTimeoutMs: 2000,
        heartbeatIntervalMs: 700,
        fetchMaxWaitMs: 2000,
      });
      consumer.subscribe('clicks');
      for await (const { partition, offset } of consumer) {
        const known = cache.get(partition) ?? table[partition];
        if (offset < known.next) continue;
        const row = { count: known.count + 1, next: offset + 1 };
        cache.set(partition, row);
        await self.sleep('10 ms');
        if (row.next > table[partition].next) table[partition] = row;
      }
    };
    world.spawn('counter', main, { count: 2 });
    return { clicks, table };
  },
  rules: ({ clicks, table }) => ({
    'every click counts once': {
      always: () => table.every(({ count, next }) => count === next) || JSON.stringify(table),
      eventually: () => table[0].count + table[1].count === clicks.length,
    },
  }),
});

export const mistaken = counting(forgetNothing);
export const mended = counting(forgetWhatChangesHands);
