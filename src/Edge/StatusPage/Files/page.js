// Asks for the cluster's status as long as somebody looks, and shows it.
import { count, countUp, draw, element, quoted, setClock } from './elements.js';
import { mirrorProblems, showClusters, showOperations } from './clusters.js';
import { showLag } from './lag.js';
import { showTimeline } from './timeline.js';
import { showTopology } from './topology.js';

// The control plane's paths begin with /api, and each call keeps it awake, which costs money. A gateway asks the nodes.
const atControlPlane = location.pathname.includes('/api/');
const PAUSE = atControlPlane ? 5_000 : 1_000;
const PATIENCE = 15_000;

// The service check and the lag call every node, so they are read less often, and the rest of the page does not wait for them.
const SURVEY_INTERVAL = atControlPlane ? 15_000 : 5_000;
const KEPT_AS = 'baton.secret';

const part = id => document.getElementById(id);
const [entry, input, problem, shown] = ['entry', 'secret', 'problem', 'status'].map(part);
let secret = sessionStorage.getItem(KEPT_AS);
let timer;
let lastRead;
let lastStatus;
let service = {};
let nextSurvey = 0;

part('secret-name').textContent = atControlPlane ? 'Function key' : 'Client secret';
part('secret-where').textContent = atControlPlane
  ? 'A key of the function app. It stays in this tab, and is sent to this address only.'
  : 'Cluster:ClientSecret of this gateway, or a superuser\'s access token. It stays in this tab, and is sent to this address only.';

entry.addEventListener('submit', event => {
  event.preventDefault();
  secret = input.value.trim();
  input.value = '';

  // No header takes anything else, and no secret has it.
  /^[\x20-\x7e]+$/.test(secret) ? look() : refuse();
});

part('forget').addEventListener('click', () => {
  forget();
  tell(null);
  ask();
});

// Nobody looks at a page that is hidden.
document.addEventListener('visibilitychange', () => {
  clearTimeout(timer);
  if (!document.hidden && secret) {
    look();
  }
});

setInterval(countUp, 1_000);
secret ? look() : ask();

function ask() {
  [entry.hidden, shown.hidden, part('forget').hidden, part('read').hidden] = [false, true, true, true];
  input.focus();
}

function refuse() {
  const isToken = !atControlPlane && secret?.split('.').length === 3;
  forget();
  ask();
  tell(isToken ? 'That access token has expired, or is not a superuser\'s.'
    : `That is not the ${atControlPlane ? 'function key' : 'client secret'}.`);
}

function forget() {
  secret = null;
  clearTimeout(timer);
  sessionStorage.removeItem(KEPT_AS);
}

async function look() {
  clearTimeout(timer);
  const asked = secret;
  const failure = await read(asked);
  if (secret !== asked || !secret) {
    return;
  }

  survey(asked);
  const cause = failure && service.body?.isStorageDown ? sentence(service.body.problems[0]) : failure;
  tell(cause && lastRead ? `${cause} The status shown is from ${lastRead}.` : cause);
  if (!document.hidden) {
    // Whoever came back to the page in between has begun another round: one goes on.
    clearTimeout(timer);
    timer = setTimeout(look, PAUSE);
  }
}

function get(name, asked) {
  return fetch(`status/${name}`, {
    headers: atControlPlane ? { 'x-functions-key': asked } : { Authorization: `Bearer ${asked}` },
    cache: 'no-store',
    credentials: 'omit',
    signal: AbortSignal.timeout(PATIENCE),
  });
}

async function survey(asked) {
  if (document.hidden || performance.now() < nextSurvey) {
    return;
  }

  nextSurvey = Infinity;
  const lag = report('lag', asked).then(showLag);
  service = await report('service', asked);
  if (lastStatus) {
    showVerdict(lastStatus);
  }

  await lag;
  nextSurvey = performance.now() + SURVEY_INTERVAL;
}

/** A report's body, or why there is none. */
async function report(name, asked) {
  try {
    const response = await get(name, asked);
    const body = await response.json();
    return response.ok ? { body }
      : { failure: response.status === 404 ? 'the nodes run an earlier version' : body.detail ?? `HTTP ${response.status}` };
  } catch {
    return { failure: 'no response' };
  }
}

function sentence({ cause, fix }) {
  return quoted(`${cause} ${fix}`);
}

/** Shows the status; what went wrong and what to do, where there is none. */
async function read(asked) {
  let answer;
  let body;
  try {
    answer = await get('cluster', asked);
    body = await answer.json().catch(() => null);
  } catch {
    return `The ${atControlPlane ? 'control plane' : 'gateway'} does not respond. Check that it is running. This page keeps polling.`;
  }

  if (secret !== asked) {
    return null;
  }

  if (answer.status === 401 || (answer.status === 403 && !atControlPlane)) {
    refuse();
    return null;
  }

  if (answer.status === 404) {
    return 'The nodes of this cluster run an earlier version that does not support this page. Upgrade them.';
  }

  if (!answer.ok || !body) {
    return `Failed to read the status: ${body?.detail ?? `HTTP ${answer.status}`}. This page keeps polling.`;
  }

  show(body);
  return null;
}

function show(status) {
  sessionStorage.setItem(KEPT_AS, secret);
  lastStatus = status;
  setClock(status.at);
  const first = shown.hidden;
  [entry.hidden, shown.hidden, part('forget').hidden, part('read').hidden] = [true, false, false, false];
  lastRead = new Date(status.at).toLocaleTimeString('en-GB');
  part('read').textContent = `read at ${lastRead}`;
  part('cluster').textContent = `cluster ${status.clusterId}, ${status.role}`;
  showVerdict(status);
  showTopology(status);
  showClusters(status);
  showOperations(status.operations);
  showTimeline(status.timeline);
  if (first) {
    part('verdict').focus();
  }
}

function showVerdict(status) {
  const { clusterId, nodes, channelCount, offlineCount, channels, superseded, pause } = status;
  const unmirrored = mirrorProblems(status);
  const failed = nodes.filter(n => n.state === 'failed').map(n => n.nodeId);
  const behind = channels.flatMap(c => c.replicas).filter(r => r.state !== 'inSync' && !failed.includes(r.nodeId)).length;
  const them = failed.length === 1 ? 'it' : 'them';
  const { problems = [], isStorageDown, notChecked } = service.body ?? {};
  const unserved = problems.map(sentence);
  const rest = isStorageDown ? ['Nodes cannot serve until it is back. A failover does not help.'] : [
    superseded && `Cluster ${superseded.by} was promoted in this one’s place.`,
    offlineCount > 0 && 'No live node can lead: start one.',
    failed.length > 0 && `${failed.join(', ')} failed: start ${them} again, or remove ${them}.`,
    behind > 0 && `${behind === 1 ? 'One replica is' : `${behind} replicas are`} not in sync yet.`,
    service.body ? notChecked : service.failure ? `The service could not be checked: ${service.failure}.` : 'Checking the service…',
  ].filter(Boolean);
  const [grade, title] = isStorageDown ? ['bad', 'The storage account is failing']
    : channelCount === 0 ? ['quiet', 'There are no channels yet']
    : offlineCount > 0 ? ['bad', `${offlineCount} of ${count(channelCount, 'channel')} without a leader`]
    : problems.some(p => p.kind !== 'pending' && p.kind !== 'job') ? ['bad', 'Not everything is being served']
    : unmirrored.length > 0 ? ['bad', 'Not everything is being mirrored']
    : problems.some(p => p.kind === 'job') ? ['part', 'Background work is failing']
    : problems.length > 0 ? ['part', 'Not everything is being served yet']
    : [rest.length > 0 ? 'part' : 'good', 'Every channel has a leader'];
  draw('verdict', { grade, title, rest, pause, unserved, unmirrored }, () => [
    pause && element('p', { class: 'problem' }, paused(pause)),
    element('h1', { class: grade }, title),
    element('p', {}, rest.join(' ') || `${count(channelCount, 'channel')} on ${count(nodes.length, 'node')}, all replicas in sync.`),
    ...[...unserved, ...unmirrored].map(text => element('p', { class: 'problem' }, text)),
  ]);
  document.title = `${title} · ${clusterId} · Baton`;
}

function paused({ until, by, reason, heldBack }) {
  const gone = heldBack.map(h => h.nodeId).join(', ');
  const order = `${by ? ` by ${by}` : ''}${reason ? `: ${reason}` : ''}`;
  return `Automatic failover is paused until ${new Date(until).toLocaleString('en-GB')}${order}. `
    + `${gone && `Failed since then, and not failed over: ${gone}. `}“baton resume” lifts the pause.`;
}

function tell(text) {
  // Said once, however often it is found: some readers hear it.
  if (problem.textContent !== (text ?? '')) {
    problem.textContent = text ?? '';
    problem.hidden = !text;
  }
}
