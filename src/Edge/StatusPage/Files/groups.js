// The list of consumer groups, with their lag.
import { groupLink } from './address.js';
import { sample, spanOf, sparkline } from './charts.js';
import { element } from './elements.js';
import { count, duration, number, words } from './format.js';
import { card, heading, loaded, measured, name, none, state, unknown } from './parts.js';
import { poll, route } from './polling.js';
import { throttledConsumers } from './quotas.js';
import { listing, searchField, table } from './table.js';

const GRADES = { Stable: 'good', Empty: 'quiet' };

/** The view at #/groups. */
export const groupsView = () => ({
  title: 'Groups',
  content: [heading('Consumer groups'), card({ id: 'groups' }, groupList({ pageSize: 50, sort: 'lag' })), throttledConsumers()],
});

/** A searchable list of groups. */
export function groupList({ prefix, pageSize, sort: first }) {
  const list = listing({ label: 'groups', prefix, pageSize, sorts: [first, 'name', 'lag', 'members'] });
  const { search, sort, skip, max } = list;
  const groups = poll(`groups ${pageSize}`, route('status/groups', { search, sort, skip, max }));
  const build = ({ at, groups: rows, matched }) =>
    groupTable(list, { at, rows, total: matched, empty: 'There is no consumer group that you can see.' });
  return [searchField(list, groups.body), loaded(groups, build)];
}

/** A table of groups. With a `topic`, their lag is that on the topic. */
export function groupTable(list, { at, topic, rows, total, empty }) {
  const series = new Map(rows.map(group => [group, lagSeries(group, at, topic)]));
  const spanMs = spanOf(...series.values());
  const sort = order => list.sort && order;
  return table(list, {
    rows,
    total,
    empty,
    key: group => group.name,
    columns: [
      { title: 'Group', sort: sort('name'), cell: group => name(group.name, groupLink(group.name)) },
      { title: 'State', kind: 'short minor', cell: groupState },
      { title: 'Members', kind: 'numeric extra', sort: sort('members'), cell: group => number(group.members) },
      { title: 'Topics', kind: 'numeric extra', cell: group => number(group.topics) },
      { title: 'Lag', kind: 'numeric', sort: sort('lag'), cell: group => [lagOf(group), held(group.lag)] },
      { title: 'Oldest', kind: 'numeric', cell: group => (group.topics === 0 ? none() : oldestUnread(group.lag)) },
      { title: 'Trend', kind: 'trend minor', cell: group => sparkline(series.get(group), messageCount, spanMs) },
    ],
  });
}

const messageCount = value => count(value, 'message');

/** The lag that the page has seen of a group. A lower bound would look like progress, so it is a gap. */
export const lagSeries = (group, at, topic = '') =>
  sample(`lag ${topic} ${group.name}`, at, group.unknownPartitions > 0 ? null : group.lag?.messages);

/** A group's lag in messages. One that reads no topic has none. */
export const lagOf = group => (group.topics === 0 ? none() : measured(group.lag?.messages, number, group.unknownPartitions > 0));

/** The messages behind an open transaction, if there are any. */
export const held = lag => lag?.held > 0 && element('span', { class: 'detail' }, `${number(lag.held)} held`);

/** The age of the oldest message that was not read. */
export const oldestUnread = lag => (!lag ? unknown() : lag.messages === 0 ? none() : duration(lag.ageMs));

/** A group's state. Kafka's three for a rebalance are one word here. */
export const groupState = group => element('span', { title: words(group.state) },
  state(GRADES[group.state] ?? 'part', /Rebalance|Reconciling|Assigning/.test(group.state) ? 'Rebalancing' : group.state));
