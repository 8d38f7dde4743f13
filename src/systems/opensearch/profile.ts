import type { Profile } from '../../common/model/profile.ts';
import {
  ELASTICSEARCH_SIDECAR,
  elasticsearch,
  SEARCH_OUTAGE_REMEDIES,
} from '../elasticsearch/profile.ts';
import type { System } from '../shared/system.ts';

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

export const OPENSEARCH_SIDECAR: System['sidecar'] = {
  profile: opensearch,
  // Only OpenSearch has the Performance Analyzer on port 9600, but version 3 no longer opens that port.
  listening: [
    ['http', 'transport'],
    ['http', 'transport', 9600],
  ],
  defaultUser: 'admin',
  outageRemedies: SEARCH_OUTAGE_REMEDIES,
  exportedStatusQueries: ELASTICSEARCH_SIDECAR.exportedStatusQueries,
};
