import type { Profile } from '../../common/model/profile.ts';
import { elasticsearch } from '../elasticsearch/profile.ts';

/**
 * OpenSearch has the transport and coordination of Elasticsearch 7.10 (`ConnectionProfile`,
 * `TransportSettings`). It calls the master the cluster manager.
 */
export const opensearch: Profile = {
  ...elasticsearch,
  name: 'opensearch',
  title: 'OpenSearch',
  advice: {
    ...elasticsearch.advice,
    listenEverywhere: 'network.host: 0.0.0.0 or _site_ in opensearch.yml',
    memberList: 'discovery.seed_hosts and cluster.initial_cluster_manager_nodes in opensearch.yml',
    staleAddress: null,
    // OpenSearch has no file realm, and a node that has not joined answers with HTTP status 503.
    rejectedLogin: 'The user needs the permissions of the action group cluster_monitor.',
    withoutQuorum:
      'OpenSearch has no elected cluster manager: it refuses writes and changes to indices.',
  },
  ready:
    'the node is connected in both directions to a majority of the cluster-manager-eligible nodes, and its HTTP port is open',
  rolloutCheckedAgainst: null,
  checkedAgainst: 'real servers, 2.19.6 and 3.4.0 from Maven Central',
};
