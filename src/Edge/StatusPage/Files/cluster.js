// Who reads the page, and the cluster's own status, which not every reader may see.
import { poll } from './polling.js';
import { atControlPlane, isClusterSecret } from './session.js';

const READER_INTERVAL_MS = 60_000;

/** For the views on which people watch a failover. */
export const WATCH_INTERVAL_MS = atControlPlane ? 5_000 : 1_000;

/** The id of the poll that tells who the reader is. */
export const READER = 'reader';

/** Polls the reader's name and rights, and the cluster's id. */
export const pollReader = () => poll(READER, 'status/topics?max=1', READER_INTERVAL_MS);

/** Whether the reader may see nodes, replication and the timeline. Undefined until that is known. */
export function seesCluster() {
  const { body, failure } = pollReader();

  // Without a metadata leader nobody can tell, and that is when the nodes matter most. So the page tries.
  return isClusterSecret() || (body ? body.reader.seesCluster : failure && true);
}

/** Polls the cluster's status, if the reader may see it. */
export function pollCluster(intervalMs) {
  const sees = seesCluster();
  return sees ? poll('cluster', 'status/cluster', intervalMs) : { status: sees === false ? 403 : undefined };
}

/** What a reader without the right is told. */
export const CLUSTER_REFUSALS = {
  403: 'You may not see nodes, replication or the timeline. That needs Describe on the cluster, and Describe and DescribeConfigs on all '
    + 'topics and groups.',
};

/** "Orders-0". A channel without a topic keeps its name. */
export const partitionName = ({ topic, partition }, channel) => (topic ? `${topic}-${partition}` : channel);
