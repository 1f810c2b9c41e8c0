/**
 * Decoders of LZ4 and Snappy blocks in WebAssembly's text format. Unlike the addons, they write into memory that is
 * reused. The bundles contain only the result of `assemble`.
 *
 * Each decodes the input from $at to $end into the output from $start to at most $limit, and returns the index after
 * the output, or -1. They may read and write up to 32 bytes past either end.
 */
import compile from 'watr/compile';

const failIf = (condition: string): string => `(if ${condition} (then (return (i32.const -1))))`;
const add = (local: string, amount: string): string =>
  `(local.set ${local} (i32.add (local.get ${local}) ${amount}))`;
const exceeds = (local: string, from: string, to: string): string =>
  `(i32.gt_u (local.get ${local}) (i32.sub (local.get ${to}) (local.get ${from})))`;
/** Reads a little-endian number from the input. */
const read = (local: string, bytes: 1 | 2 | 4): string => `
  (local.set ${local} (i32.${{ 1: 'load8_u', 2: 'load16_u', 4: 'load' }[bytes]} (local.get $at)))
  ${add('$at', `(i32.const ${bytes})`)}`;

const FAIL_PAST_END = failIf('(i32.gt_u (local.get $at) (local.get $end))');

/** Copies $length bytes from `source` to $to, in rounds of several words. */
function copy(source: string, word: 'byte' | 'long', words: number): string {
  const [load, store, bytes] =
    word === 'byte' ? ['i32.load8_u', 'i32.store8', 1] : ['i64.load', 'i64.store', 8];
  const moves = Array.from({ length: words }, (_, index) => `offset=${index * bytes}`).map(
    (offset) => `(${store} ${offset} (local.get $to) (${load} ${offset} (local.get $from)))`,
  );
  return `
    (local.set $from ${source})
    (local.set $stop (i32.add (local.get $to) (local.get $length)))
    (loop $copy
      ${moves.join('\n')}
      ${add('$from', `(i32.const ${words * bytes})`)}
      ${add('$to', `(i32.const ${words * bytes})`)}
      (br_if $copy (i32.lt_u (local.get $to) (local.get $stop))))
    (local.set $to (local.get $stop))`;
}

const COPY_LITERALS = `
  ${FAIL_PAST_END}
  ${failIf(exceeds('$length', '$at', '$end'))}
  ${failIf(exceeds('$length', '$to', '$limit'))}
  ${copy('(local.get $at)', 'long', 2)}
  ${add('$at', '(local.get $length)')}`;

const MATCH = '(i32.sub (local.get $to) (local.get $distance))';

/** A match that is nearer than a word repeats a pattern. After eight repeats, the rest is copied from that far back. */
const COPY_MATCH = `
  ${FAIL_PAST_END}
  ${failIf('(i32.eqz (local.get $distance))')}
  ${failIf(exceeds('$distance', '$start', '$to'))}
  ${failIf(exceeds('$length', '$to', '$limit'))}
  (if (i32.lt_u (local.get $distance) (i32.const 8)) (then
    (local.set $rest (local.get $length))
    (local.set $more (i32.mul (local.get $distance) (i32.const 8)))
    (if (i32.gt_u (local.get $length) (local.get $more)) (then (local.set $length (local.get $more))))
    ${copy(MATCH, 'byte', 1)}
    (local.set $distance (local.get $length))
    (local.set $length (i32.sub (local.get $rest) (local.get $length)))))
  ${copy(MATCH, 'long', 4)}`;

const PROLOGUE = `
  (param $at i32) (param $end i32) (param $start i32) (param $limit i32) (result i32)
  (local $to i32) (local $token i32) (local $length i32) (local $distance i32)
  (local $from i32) (local $stop i32) (local $more i32) (local $rest i32)
  (local.set $to (local.get $start))`;

/** A length of 15 continues in further bytes, up to one that is not 255. */
const LZ4_LONG_LENGTH = `
  (if (i32.eq (local.get $length) (i32.const 15)) (then
    (loop $longer
      ${read('$more', 1)}
      ${FAIL_PAST_END}
      ${add('$length', '(local.get $more)')}
      (br_if $longer (i32.eq (local.get $more) (i32.const 255))))))`;

/**
 * As strict as Java's decoder, on which validation relies: five literals must follow the last match, and no match may
 * start within 12 bytes of the limit.
 */
const LZ4 = `
  (func (export "lz4") ${PROLOGUE}
    (loop $sequence (result i32)
      ${read('$token', 1)}
      (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
      ${LZ4_LONG_LENGTH}
      ${COPY_LITERALS}
      (if (i32.eq (local.get $at) (local.get $end)) (then
        (if (local.get $distance) (then ${failIf('(i32.lt_u (local.get $length) (i32.const 5))')}))
        (return (local.get $to))))
      ${failIf('(i32.lt_u (i32.sub (local.get $limit) (local.get $to)) (i32.const 12))')}
      ${read('$distance', 2)}
      (local.set $length (i32.and (local.get $token) (i32.const 15)))
      ${LZ4_LONG_LENGTH}
      ${add('$length', '(i32.const 4)')}
      ${COPY_MATCH}
      (br $sequence)))`;

/** A length of 61 to 64 says that one to four bytes follow, which hold the real length minus one. */
const SNAPPY_LONG_LENGTH = `
  (if (i32.gt_u (local.get $length) (i32.const 60)) (then
    (local.set $more (i32.sub (local.get $length) (i32.const 60)))
    (local.set $length (i32.and
      (i32.load (local.get $at))
      (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (i32.mul (local.get $more) (i32.const 8))))))
    ${add('$at', '(local.get $more)')}
    ${add('$length', '(i32.const 1)')}
    ${failIf('(i32.eqz (local.get $length))')}))`;

const hasTag = (tag: number): string =>
  `(i32.eq (i32.and (local.get $token) (i32.const 3)) (i32.const ${tag}))`;

/** The input starts after the block's preamble. */
const SNAPPY = `
  (func (export "snappy") ${PROLOGUE}
    (loop $element (result i32)
      (if (i32.eq (local.get $at) (local.get $end)) (then (return (local.get $to))))
      ${read('$token', 1)}
      (local.set $length (i32.add (i32.shr_u (local.get $token) (i32.const 2)) (i32.const 1)))
      (if ${hasTag(0)} (then
        ${SNAPPY_LONG_LENGTH}
        ${COPY_LITERALS}
        (br $element)))
      (if ${hasTag(1)}
        (then
          ${read('$distance', 1)}
          ${add('$distance', '(i32.shl (i32.shr_u (local.get $token) (i32.const 5)) (i32.const 8))')}
          (local.set $length (i32.and (i32.shr_u (local.get $token) (i32.const 2)) (i32.const 7)))
          ${add('$length', '(i32.const 4)')})
        (else (if ${hasTag(2)} (then ${read('$distance', 2)}) (else ${read('$distance', 4)}))))
      ${COPY_MATCH}
      (br $element)))`;

export function assemble(): Uint8Array {
  return compile(`(module (memory (import "env" "memory") 1) ${LZ4} ${SNAPPY})`);
}
