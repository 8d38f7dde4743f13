package org.apache.nifi;

import org.apache.nifi.cluster.ClusterDetailsFactory;

/** The one method of NiFi 2's interface that the management server calls. NiFi 1's interface lacks it. */
public interface NiFiServer {
    ClusterDetailsFactory getClusterDetailsFactory();
}
