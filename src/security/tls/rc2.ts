/**
 * RC2 (RFC 2268) decryption. keytool 8 and OpenSSL 1.1 encrypt certificates with it, and Node's OpenSSL no
 * longer has it.
 */

const PI_TABLE = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2' +
    '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82' +
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626' +
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7' +
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec' +
    'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9' +
    '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
);
const ROTATIONS = [1, 2, 3, 5];

/** All bits of the key are effective, as in PKCS12. */
function expand(key: Buffer): Buffer {
  const table = Buffer.alloc(128);
  key.copy(table);
  const at = (index: number): number => table.readUInt8(index);
  const pi = (index: number): number => PI_TABLE.readUInt8(index & 0xff);
  const size = key.length;
  for (let i = size; i < 128; i++) table[i] = pi(at(i - 1) + at(i - size));
  table[128 - size] = pi(at(128 - size));
  for (let i = 127 - size; i >= 0; i--) table[i] = pi(at(i + 1) ^ at(i + size));
  return table;
}

/** Decrypts in CBC mode, without removing the padding. */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  const table = expand(key);
  const chained = Buffer.concat([iv, encrypted]);
  const plain = Buffer.alloc(encrypted.length);
  const words = new Uint16Array(4);
  const word = (index: number): number => words[index & 3] ?? 0;
  const keyWord = (index: number): number => table.readUInt16LE(2 * index);
  for (let at = 0; at < encrypted.length; at += 8) {
    for (let i = 0; i < 4; i++) words[i] = encrypted.readUInt16LE(at + 2 * i);
    for (let round = 15; round >= 0; round--) {
      for (let i = 3; i >= 0; i--) {
        const by = ROTATIONS[i] ?? 0;
        const turned = (word(i) >>> by) | (word(i) << (16 - by));
        words[i] =
          turned - keyWord(4 * round + i) - (word(i - 1) & word(i - 2)) - (~word(i - 1) & word(i - 3));
      }
      if (round !== 11 && round !== 5) continue;
      for (let i = 3; i >= 0; i--) words[i] = word(i) - keyWord(word(i - 1) & 63);
    }
    for (let i = 0; i < 4; i++) plain.writeUInt16LE(word(i) ^ chained.readUInt16LE(at + 2 * i), at + 2 * i);
  }
  return plain;
}
