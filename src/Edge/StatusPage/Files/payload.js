// The bytes of a key, value or header: as text if they are UTF-8, and as hex if not.
import { element } from './elements.js';
import { bytes, escaped, HIDDEN_CHARACTER } from './format.js';

const FRAME_BYTES = 5;
const PREVIEW_BYTES = 200;
const FULL_BYTES = 16_384;
const FULL_HEX_BYTES = 2_048;

/** Each mark of a hidden character is an element, so only so many are marked. The others are escaped all the same. */
const MOST_MARKS = 50;

/** The size of a base64 value in bytes; 0 for null. */
export const sizeOf = base64 => (base64 ? (base64.length / 4) * 3 - (base64.slice(-2).split('=').length - 1) : 0);

/** A tag for a key or value that looks like Confluent's wire format: a zero byte, a 32-bit id from 1 on, and the data. */
export function schemaTag(base64) {
  const { data } = decode(base64 ?? '', FRAME_BYTES);
  const id = data.length === FRAME_BYTES && data[0] === 0 ? new DataView(data.buffer).getInt32(1) : 0;
  return id > 0 && [element('span', { class: 'tag' }, `schema id ${id}`), ' '];
}

/** The start of a base64 value, on one line. */
export function preview(base64) {
  if (!base64) {
    return absent(base64);
  }

  const { data, text, isCut } = decode(base64, PREVIEW_BYTES);
  return [text === null ? [element('span', { class: 'tag' }, 'hex'), ' ', hex(data)] : marked(text), isCut && '…'];
}

/** A base64 value up to a limit, with JSON indented. */
export function full(base64) {
  if (!base64) {
    return element('p', {}, absent(base64));
  }

  const { data, text, isCut } = decode(base64, FULL_BYTES);
  const shown = text === null ? data.subarray(0, FULL_HEX_BYTES) : data;
  const notes = [
    text === null && 'Not UTF-8, so shown as hex.',
    shown.length < sizeOf(base64) && `The first ${bytes(shown.length)} of ${bytes(sizeOf(base64))}.`,
  ].filter(Boolean);
  return [
    element('pre', {}, text === null ? hex(shown) : marked(isCut ? text : indented(text))),
    notes.length > 0 && element('p', { class: 'detail' }, notes.join(' ')),
  ];
}

const absent = base64 => element('span', { class: 'tag' }, base64 === '' ? 'empty' : 'null');

function decode(base64, limit) {
  const data = Uint8Array.from(atob(base64.slice(0, Math.ceil(limit / 3) * 4)), c => c.charCodeAt(0)).subarray(0, limit);
  const isCut = data.length < sizeOf(base64);
  try {
    // As a stream, a character that the cut divides is no error.
    return { data, isCut, text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data, { stream: isCut }) };
  } catch {
    return { data, isCut, text: null };
  }
}

const hex = data => Array.from(data, byte => byte.toString(16).padStart(2, '0')).join(' ');

/** Marks hidden characters, so that one differs from text that spells its code. */
function marked(text) {
  const parts = text.split(HIDDEN_CHARACTER);
  const first = parts.slice(0, 2 * MOST_MARKS).map((part, i) => (i % 2 === 0 ? part : element('span', { class: 'code' }, escaped(part))));
  return [first, parts.slice(2 * MOST_MARKS).join('')];
}

/** Indents JSON token by token. Printing the parsed value would round large numbers and drop repeated keys. */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }

  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, 20))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    switch (token) {
      case '{':
      case '[':
        depth++;
        return token + line();
      case '}':
      case ']':
        depth--;
        return line() + token;
      case ',':
        return token + line();
      case ':':
        return ': ';
      default:
        return token.trim();
    }
  });
}
