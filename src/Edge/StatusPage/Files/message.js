// The table of messages. A row opens to the whole message, which can be copied and downloaded.
import { element, patch } from './elements.js';
import { bytes, clock, number } from './format.js';
import { facts, none } from './parts.js';
import { bytesOf, excerpt, full, preview, schemaTag, sizeOf, wholeText, withMatches } from './payload.js';

const MOST_HEADERS = 1_000;
const CONFIRMATION_MS = 1_500;

/** The rows of the last table, by their keys. Only an open one has its content built, and only once, since it may have megabytes. */
let rowsByKey = new Map();

// This event does not bubble.
document.addEventListener('toggle', ({ target }) => {
  const row = rowOf(target);
  if (row && target.open) {
    row.content ??= content(row.message);
    patch(target.querySelector('.message'), [...row.content.cloneNode(true).childNodes]);
  }
}, true);

document.addEventListener('click', ({ target }) => {
  const row = target.dataset.message && rowOf(target);
  if (row) {
    ({ copy, saveValue, saveMessage })[target.dataset.message](row.message, target);
  }
});

const rowOf = node => rowsByKey.get(node.closest('.messages > li')?.dataset.key);

/** The messages of a topic, each with its partition, in the given order. */
export function messageTable(topic, messages, caption) {
  const earlier = rowsByKey;
  rowsByKey = new Map(messages.map(message => {
    const key = `${message.partition} ${message.offset}`;
    const row = earlier.get(key);
    const isSame = row?.message.topic === topic && row.message.timestamp === message.timestamp
      && row.message.text?.match?.text === message.text?.match?.text;
    return [key, isSame ? row : { message: { ...message, topic } }];
  }));
  const open = new Set([...document.querySelectorAll('.messages details[open]')].map(details => details.parentNode.dataset.key));
  return [
    element('div', { class: 'message-row column-heads', 'aria-hidden': 'true' },
      ['Partition', 'Offset', 'Time', 'Key', 'Value'].map(title => element('span', {}, title))),
    element('ol', { class: 'messages' }, [...rowsByKey].map(([key, row]) => element('li', { 'data-key': key },
      element('details', {},
        summary(row.message),
        open.has(key) ? (row.content ??= content(row.message)).cloneNode(true) : element('div', { class: 'message' }))))),
    element('p', { class: 'detail' }, caption),
  ];
}

function summary({ partition, offset, timestamp, text }) {
  const cell = (kind, shown) => element('span', { class: kind }, element('span', { class: 'label' }, `${kind} `), shown);
  const { match } = text;
  const part = (name, shown) => cell(name, [schemaTag(shown), match?.part === name ? excerpt(match) : preview(shown)]);
  return element('summary', { class: 'message-row' },
    cell('partition', partition),
    cell('offset', number(offset)),
    element('span', { class: 'time' }, timestamp ? clock(timestamp) : none()),
    part('key', text.key),
    match?.part === 'header' ? cell('value', [element('span', { class: 'tag' }, 'header'), ' ', excerpt(match)])
      : part('value', text.value));
}

function content({ timestamp, key, value, headers = [], text }) {
  const match = text.match?.text;
  const part = (title, base64, shown) => [
    element('h3', {}, title, base64 && ` (${bytes(sizeOf(base64))})`),
    full(wholeText(base64, shown), shown, { isKey: title === 'Key', match }),
  ];
  const header = (h, i) => [withMatches(h.key, match), withMatches(wholeText(h.value, text.headers[i]), match)];
  const button = (action, label) => element('button', { type: 'button', 'data-message': action }, label);
  return element('div', { class: 'message' },
    element('div', { class: 'tools' },
      value && [button('copy', 'Copy value'), button('saveValue', 'Download value')], button('saveMessage', 'Download message')),
    part('Key', key, text.key),
    part('Value', value, text.value),
    headers.length > 0 && [element('h3', {}, 'Headers'), facts(...headers.slice(0, MOST_HEADERS).map(header))],
    headers.length > MOST_HEADERS && element('p', { class: 'detail' }, `The download has ${number(headers.length - MOST_HEADERS)} more.`),
    timestamp && [element('h3', {}, 'Timestamp'), element('p', {}, timestamp)]);
}

/** Text is copied as the producer wrote it. */
async function copy({ value, text }, button) {
  const isDecoded = text?.value.schemaId && !text.value.reason;
  try {
    await navigator.clipboard.writeText(isDecoded ? text.value.text : wholeText(value));
    button.textContent = 'Copied';
  } catch {
    // A page without HTTPS has no clipboard.
    getSelection().selectAllChildren([...button.closest('.message').querySelectorAll('pre')].at(-1));
    button.textContent = 'Selected: press Ctrl+C';
  }

  setTimeout(() => (button.textContent = 'Copy value'), CONFIRMATION_MS);
}

const saveValue = message => save(message, 'value', bytesOf(message.value));

/** As `baton topics tail --json` prints it, with all bytes in base64. */
function saveMessage(message) {
  const { partition, offset, timestamp, key, value, headers } = message;
  save(message, 'json', JSON.stringify({ partition, offset, timestamp, key, value, headers }, null, 2));
}

function save({ topic, partition, offset }, extension, data) {
  const href = URL.createObjectURL(new Blob([data], { type: 'application/octet-stream' }));
  element('a', { href, download: `${topic}-${partition}-${offset}.${extension}` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
