import java.net.InetSocketAddress;
import org.apache.nifi.cluster.ConnectionState;
import org.apache.nifi.cluster.coordination.ClusterCoordinator;
import org.apache.nifi.cluster.coordination.node.NodeConnectionStatus;
import org.apache.nifi.runtime.StandardManagementServer;

/**
 * Adds the real management server of NiFi 2 to a node. NiFi 2's framework is not on Maven Central, so this
 * class supplies the node's state. Like NiFi 2.6, it asks the coordinator first, and falls back to the
 * state that the node last knew.
 */
final class ManagedNode {
    public static void main(String[] arguments) throws Exception {
        Node.start(arguments, context -> {
            var coordinator = context.getBean("clusterCoordinator", ClusterCoordinator.class);
            var address = new InetSocketAddress("127.0.0.1", 52020);
            new StandardManagementServer(address, () -> () -> readState(coordinator)).start();
        });
    }

    private static ConnectionState readState(ClusterCoordinator coordinator) {
        var id = coordinator.getLocalNodeIdentifier();
        if (id == null) return ConnectionState.UNKNOWN;
        if (!coordinator.isActiveClusterCoordinator()) awaitCoordinator(coordinator);
        NodeConnectionStatus status = coordinator.getConnectionStatus(id);
        return status == null ? ConnectionState.UNKNOWN : ConnectionState.valueOf(status.getState().name());
    }

    /** NiFi 1 has no request for one node's state, so this waits for the coordinator's web server instead. */
    private static void awaitCoordinator(ClusterCoordinator coordinator) {
        try {
            var elected = coordinator.getElectedActiveCoordinatorNode();
            var url = java.net.URI.create("http://" + elected.getApiAddress() + ":" + elected.getApiPort() + "/");
            var connection = url.toURL().openConnection();
            connection.setConnectTimeout(5000);
            connection.setReadTimeout(5000);
            connection.getInputStream().close();
        } catch (Exception failure) {
            System.out.println("The coordinator did not answer: " + failure);
        }
    }
}
