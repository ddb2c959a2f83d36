// A key, value or header, as the gateway has rendered it: text, hex, or the JSON that its schema gives.
import { element } from './elements.js';
import { bytes, escaped, HIDDEN_CHARACTER, number } from './format.js';

const PREVIEW_LENGTH = 200;
const FULL_LENGTH = 65_536;

/** During an upgrade, an older gateway may respond. */
const NOT_RENDERED = { text: '(not shown: this gateway is older than the page)' };

/** Each mark of a hidden character is an element, so only so many are marked. The others are escaped all the same. */
const MOST_MARKS = 50;

/** The size of a base64 value in bytes; 0 for null. */
export const sizeOf = base64 => (base64 ? (base64.length / 4) * 3 - (base64.slice(-2).split('=').length - 1) : 0);

/** A tag for a key or value that looks like Confluent's wire format, and was not decoded. */
export const schemaTag = ({ schemaId, reason } = NOT_RENDERED) =>
  reason && [element('span', { class: 'tag', title: reason }, `schema id ${schemaId}`), ' '];

/** Its start, on one line. */
export function preview({ text, shownBytes } = NOT_RENDERED) {
  return text ? [marked(startOf(text, PREVIEW_LENGTH)), (text.length > PREVIEW_LENGTH || shownBytes > 0) && '…'] : absent(text);
}

/** All of it up to a limit, with JSON indented. */
export function full(size, { format, text, schemaId, reason, shownBytes } = NOT_RENDERED) {
  if (!text) {
    return element('p', {}, absent(text));
  }

  const notes = [
    reason ? `Not decoded: ${reason}.`
      : schemaId ? `Decoded as ${format}, with schema id ${schemaId}.`
      : format === 'hex' && 'Binary, so shown as hex.',
    shownBytes && `The first ${bytes(shownBytes)} of ${bytes(size)}.`,
    text.length > FULL_LENGTH && `The first ${number(FULL_LENGTH)} of ${number(text.length)} characters.`,
  ].filter(Boolean);
  return [
    element('pre', {}, marked(indented(startOf(text, FULL_LENGTH)))),
    notes.length > 0 && element('p', { class: 'detail' }, notes.join(' ')),
  ];
}

const absent = text => element('span', { class: 'tag' }, text === '' ? 'empty' : 'null');

const startOf = (text, length) => text.slice(0, length).replace(/[\ud800-\udbff]$/, '');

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
