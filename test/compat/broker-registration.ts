import { connect } from 'node:net';

/** The response to the four-letter word `dump`: sessions and their ephemeral nodes. */
function dumpSessions(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect(port, '127.0.0.1', () => socket.write('dump'));
    socket.setEncoding('utf8').on('data', (part: string) => {
      text += part;
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(text));
  });
}

/** Waits until a killed broker's session has run out: Apache's broker refuses to start before. */
export async function registrationGone(zookeeperPort: number): Promise<void> {
  const deadline = performance.now() + 60_000;
  while ((await dumpSessions(zookeeperPort)).includes('/brokers/ids/0')) {
    if (performance.now() > deadline) throw new Error('the session of the killed broker does not end');
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}
