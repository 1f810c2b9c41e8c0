import { isRecordFormat } from '../../formats/common/record-formats.ts';
/** Reads an exported file, also after an editor or a spreadsheet has saved it. Runs in the page. */

import { parseJson } from '../../base/json.ts';
import { endOfJson, membersOf } from '../../base/json-members.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { isErrorOf } from '../../base/realm.ts';
import { shortened } from '../../base/text.ts';
import { csvRows, unguarded } from './csv.ts';
import type { NewRecord } from './records.ts';

export const MAX_FILE_BYTES = 128 * 1024 * 1024;
const MAX_RECORDS = 1_000_000;
/** A request has at most 16 MiB. */
const MAX_RECORD_CHARS = 12 * 1024 * 1024;
/** A CSV file may have titles or comments before its header. */
const MAX_TITLE_LINES = 20;

/** `decoded` is JSON that a schema must encode again. */
export type FileContent = {
  readonly form: 'text' | 'base64' | 'decoded';
  readonly text: string;
  /** The Protobuf message of a decoded text. Default: the schema's first. */
  readonly message?: string;
  /** The decoded form of bytes, for the preview. */
  readonly shown?: string;
} | null;

export interface FileRecord {
  readonly line: number;
  /** Undefined if the file has none, or none in an unambiguous form. */
  readonly partition: number | undefined;
  readonly timestamp: number | undefined;
  readonly key: FileContent;
  readonly value: FileContent;
  readonly headers: NewRecord['headers'];
  /** The number of characters in the file. */
  readonly size: number;
}

type Parsed = Omit<FileRecord, 'line' | 'size'>;
/** Receives the index at which the next record starts, so that errors can name its line. */
type Seek = (at: number) => void;

/** Throws a `MalformedError` that names the line and the remedy. */
export function* recordsInFile(bytes: Uint8Array): Generator<FileRecord> {
  const text = textOf(bytes);
  let [line, position, count] = [1, 0, 0];
  const seek: Seek = (to) => {
    for (; position < to; position++)
      if (text[position] === '\n' || (text[position] === '\r' && text[position + 1] !== '\n')) line++;
  };
  try {
    for (const record of (/^\s*[[{]/.test(text) ? jsonRecords : csvRecords)(text, seek)) {
      const { key, value, headers } = record;
      const size = JSON.stringify([key, value, headers]).length;
      if (size > MAX_RECORD_CHARS)
        throw new MalformedError('the record is larger than 12 MiB: use streamkeeper produce');
      if (++count > MAX_RECORDS)
        throw new MalformedError('the file has more than 1,000,000 records: split it');
      yield { line, size, ...record };
    }
  } catch (error) {
    if (!(error instanceof MalformedError || isErrorOf(error, SyntaxError))) throw error;
    throw new MalformedError(`line ${line}: ${error.message}`);
  }
  if (count === 0) throw new MalformedError('the file has no records');
}

function textOf(bytes: Uint8Array): string {
  const [first, second] = bytes;
  const isBigEndian = (first === 0xfe && second === 0xff) || first === 0;
  const isLittleEndian = (first === 0xff && second === 0xfe) || second === 0;
  const encoding = isBigEndian ? 'utf-16be' : isLittleEndian ? 'utf-16le' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/^\ufeff/, '');
  } catch {
    throw new MalformedError(
      'the file is not UTF-8 or UTF-16 text: extract it if it is compressed, or save it as UTF-8 (in Excel, "CSV UTF-8")',
    );
  }
}

/** Accepts objects one after another, on any number of lines, or in an array. */
function* jsonRecords(text: string, seek: Seek): Generator<Parsed> {
  const token = /[^\s,]/g;
  let depth = 0;
  for (let found = token.exec(text); found !== null; found = token.exec(text)) {
    seek(found.index);
    if (found[0] === '[' || found[0] === ']') {
      depth += found[0] === '[' ? 1 : -1;
      continue;
    }
    if (found[0] !== '{') throw new MalformedError('a record must be a JSON object with "key" and "value"');
    token.lastIndex = Math.max(0, endOfJson(text, found.index));
    if (token.lastIndex === 0)
      throw new MalformedError('the record is not closed: the file may be truncated');
    yield jsonRecord(text.slice(found.index, token.lastIndex));
  }
  if (depth !== 0) throw new MalformedError('the array is not closed: the file may be truncated');
}

function objectOf(json: string): ReadonlyMap<string, string> {
  return new Map(Array.from(membersOf(json), ({ name, text }) => [JSON.parse(name) as string, text]));
}

function jsonRecord(json: string): Parsed {
  parseJson(json);
  const members = objectOf(json);
  if (!['value', 'valueBase64', 'valueDecoded'].some((name) => members.has(name)))
    throw new MalformedError(
      'the record has no "value": write it as {"key": ..., "value": ...}, with null for a tombstone',
    );
  const part = (name: string): FileContent => {
    if (isRecordFormat(members.get(`${name}Format`)?.replaceAll('"', '') ?? ''))
      throw new MalformedError(`the ${name} is not as it was stored: consume without --${name}-format`);
    const decoded = members.get(`${name}Decoded`);
    const hasBytes = members.has(name) || members.has(`${name}Base64`);
    if (!hasBytes && decoded !== undefined) return { form: 'decoded', text: decoded };
    const content = jsonContent(members, name);
    return content && decoded !== undefined ? { shown: decoded, ...content } : content;
  };
  const plain = (name: string) => members.get(name)?.replaceAll('"', '');
  return {
    partition: wholeOf(plain('partition')),
    timestamp: timestampOf(plain('timestamp')),
    key: part('key'),
    value: part('value'),
    headers: headersOf(members.get('headers') ?? 'null'),
  };
}

function jsonContent(
  members: ReadonlyMap<string, string>,
  name: string,
): { form: 'text' | 'base64'; text: string } | null {
  const base64 = members.get(`${name}Base64`);
  if (base64 !== undefined && base64 !== 'null') return base64Content(String(JSON.parse(base64)));
  return textContent(members.get(name) ?? 'null');
}

/** JSON other than a string stands for its own text, with every digit. */
function textContent(json: string): { form: 'text'; text: string } | null {
  if (json === 'null') return null;
  if (json[0] === '"') return { form: 'text', text: JSON.parse(json) as string };
  return { form: 'text', text: json.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, '$1') };
}

function base64Content(text: string): { form: 'base64'; text: string } {
  try {
    return { form: 'base64', text: btoa(atob(text)) };
  } catch {
    throw new MalformedError(`${shortened(text, 40)} is not valid Base64`);
  }
}

function headersOf(json: string): Parsed['headers'] {
  if (json === 'null') return [];
  const invalid = () =>
    new MalformedError('headers must be a list of {"key": ..., "value": ...}, or an object');
  if (!'[{'.includes(json[0] ?? '')) throw invalid();
  return Array.from(membersOf(json), ({ name, text }) => {
    if (name !== '') return { key: JSON.parse(name) as string, value: textContent(text) };
    const members = text[0] === '{' ? objectOf(text) : undefined;
    const key: unknown = JSON.parse(members?.get('key') ?? 'null');
    if (members === undefined || typeof key !== 'string') throw invalid();
    return { key, value: jsonContent(members, 'value') };
  });
}

function wholeOf(text = ''): number | undefined {
  return /^\s*\d{1,15}(?:\.0+)?\s*$/.test(text) ? Number(text) : undefined;
}

/** Accepts milliseconds, or ISO 8601 with a time zone. Small numbers may be seconds or a spreadsheet's days. */
function timestampOf(text = ''): number | undefined {
  const isIso = /^\d{4}-\d\d-\d\d[T ][\d:.]+(?:Z|[+-]\d\d:?\d\d)$/.test(text.trim());
  const ms = isIso ? Date.parse(text.trim()) : (wholeOf(text) ?? -1);
  return ms >= (isIso ? 0 : 1e11) ? ms : undefined;
}

const nameOf = (title: string): string =>
  title.trim().replace(/^"|"$/g, '').trim().toLowerCase().replace(/[ -]/g, '_');

function csvHeaderOf(text: string): { start: number; separator: string } {
  let lines = 0;
  for (const { 0: line, index: start } of text.matchAll(/[^\r\n]+/g)) {
    if (++lines > MAX_TITLE_LINES) break;
    const splits = [...',;\t|'].map((separator) => ({
      separator,
      names: line.slice(0, 10_000).split(separator).map(nameOf),
    }));
    const found = splits.find(({ names }) => names.includes('value'));
    if (found === undefined) continue;
    const { separator } = found;
    const isPadded = line
      .trimEnd()
      .split(separator)
      .slice(1)
      .every((name) => name.startsWith(' '));
    return { start, separator: isPadded ? `${separator} ` : separator };
  }
  throw new MalformedError(
    'the file is neither JSON records nor CSV with a column named "value": choose a file from Export',
  );
}

function* csvRecords(text: string, seek: Seek): Generator<Parsed> {
  const { start, separator } = csvHeaderOf(text);
  let names: string[] | undefined;
  seek(start);
  for (const { end, cells } of csvRows(text, start, separator)) {
    const header = names;
    names ??= cells.map(nameOf);
    const isHeader = cells.every((cell, at) => nameOf(cell.slice(0, 1000)) === names?.[at]);
    if (header !== undefined && !isHeader && cells.some((cell) => cell.trim() !== '')) {
      if (cells.length <= header.findLastIndex(Boolean) || cells.slice(header.length).some(Boolean))
        throw new MalformedError(
          `the row has ${cells.length} cells and the header has ${header.length}: quote cells that contain the separator, and remove notes`,
        );
      yield csvRecord((name) => cells[header.indexOf(name)]);
    }
    seek(end);
  }
}

function csvRecord(cell: (name: string) => string | undefined): Parsed {
  const part = (name: string): FileContent => {
    const text = unguarded(cell(name) ?? '');
    const encoding =
      cell(`${name}_encoding`)?.trim().toLowerCase() ?? (name === 'key' && text === '' ? 'null' : 'text');
    if (/^\d(?:[.,]\d+)?E\+\d\d$/.test(text))
      throw new MalformedError(
        `a spreadsheet has rounded the ${name} to ${text}: import the original export`,
      );
    if (encoding === 'text' || (text !== '' && ['', 'null'].includes(encoding)))
      return { form: 'text', text };
    if (encoding === 'null') return null;
    if (encoding === 'base64') return base64Content(text);
    const message = /^\s*protobuf:([\w.]+)\s*$/i.exec(cell(`${name}_encoding`) ?? '')?.[1];
    if (message !== undefined) return { form: 'decoded', text, message };
    if (['avro', 'protobuf', 'json'].includes(encoding)) return { form: 'decoded', text };
    throw new MalformedError(
      `${name}_encoding is "${shortened(encoding, 40)}": use text, base64, null, avro, protobuf or json`,
    );
  };
  const headers = unguarded(cell('headers') ?? '').trim() || 'null';
  parseJson(headers);
  return {
    partition: wholeOf(cell('partition')),
    timestamp: timestampOf(cell('timestamp')),
    key: part('key'),
    value: part('value'),
    headers: headersOf(headers),
  };
}
