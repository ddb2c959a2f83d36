// A key, value or header, as the gateway has rendered it: text, hex, or the JSON that its schema gives.
import { element } from './elements.js';
import { escaped, HIDDEN_CHARACTER } from './format.js';

const PREVIEW_LENGTH = 300;

/** Each mark of a hidden character or a match is an element, so only so many are marked. */
const MOST_MARKS = 50;

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/.source;
const JSON_TOKEN = new RegExp(`${STRING}|\\{\\s*\\}|\\[\\s*\\]|[{}[\\],:]|\\s+`, 'g');

/** The size of a base64 value in bytes; 0 for null. */
export const sizeOf = base64 => (base64 ? (base64.length / 4) * 3 - (base64.slice(-2).split('=').length - 1) : 0);

/** The bytes of a base64 value. */
export function bytesOf(base64) {
  const characters = atob(base64);
  return new Uint8Array(characters.length).map((_, i) => characters.charCodeAt(i));
}

/** A tag with the type of a decoded key or value, or one that says that it has a schema and was not decoded. */
export function schemaTag({ schemaId, reason, typeName }) {
  const label = reason ? (schemaId ? `schema id ${schemaId}` : 'not decoded') : typeName?.split('.').at(-1);
  return label && [element('span', { class: 'tag', title: reason ?? typeName }, label), ' '];
}

/** Its start, on one line. */
export function preview({ text, shownBytes }) {
  return text ? [onOneLine(startOf(text, PREVIEW_LENGTH)), (text.length > PREVIEW_LENGTH || shownBytes > 0) && '…'] : absent(text);
}

/** A match, with the text around it. The text before it is cut at its start, so that the match stays in view. */
export const excerpt = ({ before, text, after }) => element('span', { class: 'excerpt' },
  element('span', { class: 'before' }, element('bdi', {}, onOneLine(before))),
  element('mark', {}, onOneLine(text)),
  onOneLine(after));

const onOneLine = text => marked(text.replace(/\r?\n|\t/g, ' '));

/** All of it as text. The gateway renders only the start of large bytes, and no headers after the first. */
export function wholeText(base64, shown) {
  if (base64 === undefined || (shown && !shown.shownBytes)) {
    return shown?.text;
  }

  const bytes = bytesOf(base64);
  const text = bytes.includes(0) ? null : utf8Of(bytes);
  return text ?? `0x${Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')}`;
}

/** A whole text with notes on its decoding. JSON is indented, except in a key, which must stay as it can be typed. */
export function full(text, { format, schemaId, reason, typeName } = {}, { isKey, match } = {}) {
  if (!text) {
    return element('p', {}, absent(text));
  }

  const note = reason ? `Not decoded: ${reason}.`
    : schemaId ? `Decoded as ${format}${typeName ? ` of type ${typeName}` : ''}, with schema id ${schemaId}.`
    : format === 'hex' && 'Binary, so shown as hex.';
  return [element('pre', {}, withMatches(isKey ? text : indented(text), match)), note && element('p', { class: 'detail' }, note)];
}

/** A text in which hidden characters, and the first places that have a match, are marked. */
export function withMatches(text, match) {
  if (!text || !match) {
    return text ? marked(text) : absent(text);
  }

  // The indentation has added spaces.
  const pattern = [...match.replace(/\s/g, '')].map(character => character.replace(/[\\^$.*+?()[\]{}|]/, '\\$&')).join('\\s*');
  const parts = pattern ? text.split(new RegExp(`(${pattern})`)) : [text];
  const first = parts.slice(0, 2 * MOST_MARKS).map((part, i) => (i % 2 === 0 ? marked(part) : element('mark', {}, marked(part))));
  return [first, parts.slice(2 * MOST_MARKS).join('')];
}

const absent = text => element('span', { class: 'tag' }, text === '' ? 'empty' : 'null');

const startOf = (text, length) => text.slice(0, length).replace(/[\ud800-\udbff]$/, '');

function utf8Of(bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** Marks hidden characters, so that one differs from text that spells its code. */
function marked(text) {
  const parts = text.split(HIDDEN_CHARACTER);
  const first = parts.slice(0, 2 * MOST_MARKS).map((part, i) => (i % 2 === 0 ? part : element('span', { class: 'code' }, escaped(part))));
  return [first, parts.slice(2 * MOST_MARKS).join('')];
}

/** As the gateway's ReadableJson does it for the part that it renders. */
const unescaped = string => string.replace(/\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}|\\./gi, escape => {
  const text = JSON.parse(`"${escape}"`);
  return /^["\\]$/.test(text) ? `\\${text}` : /^[\0-\x1f\ud800-\udfff]$/.test(text) ? escape : text;
});

/** Indents JSON token by token. Printing the parsed value would round large numbers and drop repeated keys. */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }

  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, 20))}`;
  return text.replace(JSON_TOKEN, token => {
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
        return token.startsWith('"') ? unescaped(token) : token.replace(/\s/g, '');
    }
  });
}
