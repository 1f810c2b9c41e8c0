import assert from 'node:assert/strict';
import * as nodeCrypto from 'node:crypto';
import { describe, it } from 'node:test';
import * as nodeZlib from 'node:zlib';
import { isFakeTimer } from '../../../src/env/fake-timers.ts';
import { isUtf8, Buffer as PageBuffer } from '../../../src/lab/browser/node/buffer.ts';
import * as crypto from '../../../src/lab/browser/node/crypto.ts';
import * as zlib from '../../../src/lab/browser/node/zlib.ts';
import { unavailable } from '../../../src/lab/browser/unavailable.ts';

const BYTES = Buffer.from(Array.from({ length: 1000 }, (_, at) => (at * 251) % 256));

describe("the browser's stand-ins for Node's modules", () => {
  it('encode and decode base64url as Node does', () => {
    const text = BYTES.toString('base64url');
    assert.equal(PageBuffer.from(BYTES).toString('base64url'), text);
    assert.deepEqual([...PageBuffer.from(text, 'base64url')], [...BYTES]);
  });

  it('recognize UTF-8', () => {
    assert.deepEqual([isUtf8(Buffer.from('主题')), isUtf8(BYTES)], [true, false]);
  });

  it("give Node's hashes and checksums", () => {
    for (const name of ['sha1', 'sha256']) {
      const [ours, nodes] = [crypto, nodeCrypto].map(({ createHash, createHmac }) => [
        createHash(name).update('主题').update(BYTES).digest('base64'),
        createHmac(name, 'key').update(BYTES).digest('hex'),
      ]);
      assert.deepEqual(ours, nodes);
    }
    assert.equal(zlib.crc32(BYTES, zlib.crc32('主题')), nodeZlib.crc32(BYTES, nodeZlib.crc32('主题')));
  });

  it('exchange gzip with Node, up to the output limit', () => {
    assert.deepEqual(nodeZlib.gunzipSync(zlib.gzipSync(BYTES, { level: -1 })), BYTES);
    const compressed = nodeZlib.gzipSync(BYTES);
    assert.deepEqual(zlib.gunzipSync(compressed, { maxOutputLength: 1000 }), BYTES);
    assert.throws(() => zlib.gunzipSync(compressed, { maxOutputLength: 999 }), {
      code: 'ERR_BUFFER_TOO_LARGE',
    });
  });

  it('throw an error that names what they lack', () => {
    const missing = unavailable('fs.open') as { (): void; new (): object; native: unknown };
    for (const use of [() => missing(), () => new missing(), () => missing.native])
      assert.throws(use, /fs\.open.*run streamkeeper lab/);
    assert.throws(() => crypto.createHash('md5'), /md5/);
  });

  it('let the check for fake timers run at load', () => {
    assert.equal(isFakeTimer(unavailable('timers.setImmediate') as () => void), false);
  });
});
