// The pieces that all views are made of.
import { element } from './elements.js';
import { clock } from './format.js';

/** A view's title. The page puts the focus on it. */
export const heading = (text, ...beside) =>
  element('div', { class: 'title' }, element('h1', { tabindex: -1, class: text.length > 60 && 'long' }, text), beside);

/** A titled part of a view. `more` is a link to the whole of what it shows a part of. */
export const card = ({ id, title, more }, ...content) => element('section', { class: 'card', id, 'data-key': id, 'aria-label': title },
  title && element('div', { class: 'card-head' }, element('h2', {}, title), more && element('a', { href: more.href }, more.text)),
  content);

/** A plain sentence in place of data. */
export const note = text => element('p', { class: 'note' }, text);

/** A value that could not be measured. */
export const unknown = () => element('span', { class: 'unknown' }, 'unknown');

/** A value that does not exist. */
export const none = () =>
  element('span', { class: 'soft' }, element('span', { 'aria-hidden': 'true' }, '–'), element('span', { class: 'unseen' }, 'none'));

/** A measured value. It may be unknown, or a lower bound because some partitions were not measured. */
export function measured(value, format, isLowerBound = false) {
  if (value === undefined || value === null) {
    return unknown();
  }

  return [isLowerBound && element('span', { class: 'bound' }, 'at least '), format(value)];
}

/** A state in words, with a mark whose shape and colour tell its grade: good, part, bad or quiet. */
export const state = (grade, text) => element('span', { class: `state ${grade}` }, text);

/** A name that may be long, cut to two lines. It breaks before a dot or an underscore: a lone digit would read as a partition. */
export const name = (text, href) => element(href ? 'a' : 'span', { class: 'name', href, title: text },
  String(text ?? '').split(/(?=[._])/).map((part, i) => [i > 0 && element('wbr'), part]));

/** The large number of a card. */
export const figure = (value, unit) => element('p', { class: 'figure' }, value, unit && element('span', { class: 'unit' }, unit));

/** Labels and their values. */
export const facts = (...pairs) => element('dl', { class: 'facts' },
  pairs.filter(Boolean).map(([label, value]) => element('div', {}, element('dt', {}, label), element('dd', {}, value))));

/** What a poll has, built by `build` and marked if it is stale; or why it has nothing. `refusals` has sentences by HTTP status. */
export function loaded({ body, isStale, receivedAt, status, failure }, build, refusals = {}) {
  if (!body) {
    return note(refusals[status] ?? (failure ? `Unknown. ${failure}` : 'Loading…'));
  }

  return element('div', { class: `data${isStale ? ' stale' : ''}` },
    isStale && element('p', { class: 'stale-note' }, `Stale: as of ${clock(receivedAt)}`),
    build(body));
}
