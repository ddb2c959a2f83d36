// Running operations, and the cluster's events, newest first. The steps of a failover are bars, each placed where it began.
import { CLUSTER_REFUSALS, pollCluster, WATCH_INTERVAL_MS } from './cluster.js';
import { element } from './elements.js';
import { clock, duration, elapsed, quoted, words } from './format.js';
import { card, heading, loaded, note } from './parts.js';

const KINDS = {
  failover: 'Failover',
  moved: 'Leader moved',
  nodeRemoved: 'Node removed',
  nodeRefused: 'Node refused',
  rebalanced: 'Rebalance',
  topicRestored: 'Restore',
  promotionStarted: 'Promotion started',
  promotionFinished: 'Promotion finished',
  configurationApplied: 'Replication changed',
  configurationRefused: 'Replication refused',
  superseded: 'Superseded',
  deadLetter: 'Message dead-lettered',
  paused: 'Failover paused',
  resumed: 'Failover resumed',
  heldBack: 'Failover held back',
  ordered: 'Operator request',
  operationFailed: 'Operation failed',
  aclCreated: 'ACL created',
  aclDeleted: 'ACL deleted',
};

/** So many events show their steps; for older ones the sum is enough. */
const WITH_STEPS = 4;

/** An event with more old values or commands shows none. */
const WITH_UNDO = 4;

const RECENT = 2;

/** The view at #/timeline. */
export function timelineView() {
  const content = loaded(pollCluster(WATCH_INTERVAL_MS), ({ at, operations, timeline }) => [
    card({ id: 'operations', title: 'Running operations' },
      operations.length === 0 ? note('None.') : element('ul', { class: 'events' }, operations.map(o => operation(o, at)))),
    card({ id: 'timeline', title: 'Events' }, events(timeline, at, WITH_STEPS)),
  ], CLUSTER_REFUSALS);
  return { title: 'Timeline', content: [heading('Timeline'), content] };
}

/** The newest events, for the overview. */
export const recentEvents = ({ at, timeline }) => events(timeline.slice(0, RECENT), at, 0);

function events(timeline, now, withSteps) {
  const stepped = timeline.filter(e => e.steps?.length > 0).slice(0, withSteps);
  return timeline.length === 0 ? note('No events yet. Failovers, moves and promotions appear here.')
    : element('ol', { class: 'events' }, timeline.map(e => event(e, now, stepped.includes(e))));
}

const when = (at, detail) =>
  element('div', { class: 'when' }, element('time', { datetime: at }, clock(at)), element('span', { class: 'detail' }, detail));

const requester = ({ by, reason }) =>
  (by || reason) && element('p', { class: 'detail' }, [by && `by ${by}`, reason].filter(Boolean).join(': '));

function undo({ was = [], undo: commands = [] }) {
  const detail = (...parts) => element('p', { class: 'detail' }, ...parts);
  if (was.length > WITH_UNDO || commands.length > WITH_UNDO) return detail('“baton timeline” shows the old values, and how to undo this.');
  return was.length + commands.length > 0 && element('div', {},
    was.length > 0 && detail(`Was: ${was.join(', ')}`),
    commands.map(command => detail('Undo: ', element('code', {}, command))));
}

function event(entry, now, showsSteps) {
  const totalMs = (entry.steps ?? []).reduce((sum, step) => sum + step.elapsedMs, 0);
  return element('li', { class: entry.kind, 'data-key': `${entry.at} ${entry.kind}` },
    when(entry.at, `${elapsed(entry.at, now)} ago`),
    element('div', {},
      element('p', { class: 'kind spread' }, KINDS[entry.kind] ?? words(entry.kind),
        entry.steps?.length > 0 && element('span', {}, duration(totalMs))),
      element('p', {}, quoted(entry.summary ?? '')),
      requester(entry),
      undo(entry),
      showsSteps && steps(entry.steps, totalMs || 1)));
}

function steps(taken, totalMs) {
  let beganMs = 0;
  return element('ol', { class: 'steps' }, taken.map(({ name, elapsedMs }) => {
    const bar = element('span', { class: 'bar', style: `--from: ${beganMs / totalMs}; --part: ${elapsedMs / totalMs}` });
    beganMs += elapsedMs;
    return element('li', {},
      element('span', {}, words(name)),
      element('span', { class: 'track', 'aria-hidden': 'true' }, bar),
      element('span', { class: 'numeric' }, duration(elapsedMs)));
  }));
}

function operation(running, now) {
  const { id, kind, startedAt, steps: taken, error } = running;
  const step = taken.at(-1);
  return element('li', { 'data-key': id },
    when(startedAt, `for ${elapsed(startedAt, now)}`),
    element('div', {},
      element('p', { class: 'kind' }, words(kind)),
      step && element('p', {}, `Step ${taken.length}, ${words(step.name).toLowerCase()}${step.detail ? `: ${step.detail}` : ''}`),
      error && element('p', {}, error.detail),
      element('p', { class: 'detail' }, id),
      requester(running)));
}
