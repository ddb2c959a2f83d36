// The clusters that this one mirrors to or from, and their lag.
import { chart, sample } from './charts.js';
import { partitionName } from './cluster.js';
import { element } from './elements.js';
import { count, duration, quoted } from './format.js';
import { figure, measured, note, state } from './parts.js';

const PHASES = {
  shipping: 'is replicating',
  connecting: 'is not connected yet',
  refused: 'rejects replication',
  historyGone: 'lacks records that were deleted here',
  superseded: 'was promoted in this cluster’s place',
  incomplete: 'is only partly replicated',
  source: 'is the primary of this cluster',
  interrupted: 'is the primary, and mirroring is interrupted',
};
const UNHEARD = 'has no status yet';

const GRADES = { shipping: 'good', source: 'good', connecting: 'part' };

/** Everything that is not being mirrored or replicated, in sentences. */
export function mirrorProblems({ mirror, unreplicated = [], targets }) {
  // The problems of an interrupted mirror name the channels without a topic too.
  const reported = id => mirror?.links.some(l => l.clusterId === id && !l.isConnected);
  return [
    ...mirror?.problems ?? [],
    ...unreplicated.map(u => `${u.what} ${u.fix}`),
    ...targets.filter(t => t.phase !== 'shipping' && t.phase !== 'superseded' && !reported(t.clusterId))
      .map(t => `Cluster ${t.clusterId} ${PHASES[t.phase] ?? UNHEARD}.`),
    ...targets.filter(t => t.lacking > 0).map(t => `Cluster ${t.clusterId} lacks records that were deleted before they could be sent.`),
  ].map(quoted);
}

/** The content of the overview's card. */
export function replication(status) {
  const { source, mirror } = status;
  const peers = peersOf(status);
  return [
    source && !peers.some(p => p.clusterId === source) && note(`This cluster is a secondary of ${source}, whose page shows the lag.`),
    peers.map(other => peer(other, status)),
    mirror?.links.length > 0 && element('p', { class: 'detail' }, mirrored(mirror)),
    !source && peers.length === 0 && [figure('Standalone'), note('No other cluster has a replica. “baton attach” adds a secondary.')],
  ];
}

function peersOf({ source, targets, mirror, unreplicated }) {
  const linkOf = id => mirror?.links.find(l => l.clusterId === id);
  const others = source && linkOf(source) ? [{ clusterId: source, phase: 'source' }, ...targets] : targets;
  return others.map(other => {
    const link = linkOf(other.clusterId);
    const known = [other.lagMs, link?.isConnected ? link.lagMs : undefined].filter(ms => ms !== undefined);
    const isWhole = !mirror || link?.isConnected;
    const phase = other.phase === 'source' ? (isWhole ? 'source' : 'interrupted')
      : other.phase === 'shipping' && (!isWhole || unreplicated) ? 'incomplete'
      : other.phase;
    return { ...other, phase, lagMs: isWhole && known.length > 0 ? Math.max(...known) : undefined, behind: link?.partitionsBehind };
  });
}

function peer(other, status) {
  const { clusterId, phase, lagMs, channel, reason, lacking, behind } = other;
  const [from, to] = clusterId === status.source ? [clusterId, status.clusterId] : [status.clusterId, clusterId];
  return element('div', { class: 'peer', 'data-key': clusterId },
    element('div', { class: 'spread' },
      figure(measured(lagMs, duration), `lag, ${from} → ${to}`),
      state(phase ? GRADES[phase] ?? 'bad' : 'quiet', `${clusterId} ${PHASES[phase] ?? UNHEARD}`)),
    chart(sample(`peer ${clusterId}`, status.at, lagMs), duration),
    lagMs === undefined && behind > 0 && element('p', { class: 'detail' }, `${count(behind, 'partition')} behind.`),
    reason && element('p', { class: 'detail' }, `${partitionName(other, channel)}: ${reason}`),
    lacking > 0 && element('p', { class: 'detail' }, `${count(lacking, 'partition')} had records deleted before they could be sent.`));
}

function mirrored({ topicCount, partitionCount, excludedCount, maxLagMs, syncTopics }) {
  const rpo = maxLagMs === undefined ? 'RPO unbounded' : `RPO ${maxLagMs === 0 ? 0 : duration(maxLagMs)}`;
  const excluded = excludedCount > 0 ? `; ${count(excludedCount, 'topic')} left out` : '';
  const chosen = syncTopics ? ` Chosen for RPO 0: ${syncTopics.patterns.join(', ')}.` : '';
  return `Mirroring ${count(topicCount, 'topic')} with ${count(partitionCount, 'partition')}${excluded}. ${rpo}.${chosen}`;
}
