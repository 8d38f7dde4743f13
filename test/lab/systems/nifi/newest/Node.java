import com.sun.net.httpserver.HttpServer;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.nifi.NiFiServer;
import org.apache.nifi.admin.service.AuditService;
import org.apache.nifi.admin.service.EntityStoreAuditService;
import org.apache.nifi.cluster.ClusterDetailsFactory;
import org.apache.nifi.cluster.coordination.ClusterCoordinator;
import org.apache.nifi.controller.leader.election.LeaderElectionStateChangeListener;
import org.apache.nifi.controller.leader.election.StandaloneLeaderElectionManager;
import org.apache.nifi.nar.ExtensionManagerHolder;
import org.apache.nifi.nar.NarClassLoadersHolder;
import org.apache.nifi.nar.StandardExtensionDiscoveringManager;
import org.apache.nifi.nar.SystemBundle;
import org.apache.nifi.runtime.StandardManagementServer;
import org.apache.nifi.services.FlowService;
import org.apache.nifi.stateless.repository.StatelessProvenanceRepository;
import org.apache.nifi.util.NiFiProperties;
import org.apache.nifi.web.revision.RevisionManager;
import org.apache.nifi.web.revision.RevisionSnapshot;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/**
 * Starts a clustered node of NiFi 2's own framework, with NiFi's own management server. A bare HTTP
 * server stands in for the web application. It reports how many nodes are in each state and which
 * node is the coordinator.
 */
public final class Node {
    private static NiFiProperties properties;

    /** Makes the first node the leader, because NiFi 2's election module is not on Maven Central. */
    public static final class FixedLeader extends StandaloneLeaderElectionManager {
        private final Set<String> roles = ConcurrentHashMap.newKeySet();
        private final String host = properties.getProperty("nifi.zookeeper.connect.string").split(":")[0];

        @Override
        public void register(String role, LeaderElectionStateChangeListener listener, String participant) {
            if (participant != null && roles.add(role) && isLeader(role)) {
                new Thread(listener::onStartLeading).start();
            }
        }

        @Override
        public void unregister(String role) {
            roles.remove(role);
        }

        @Override
        public boolean isActiveParticipant(String role) {
            return roles.contains(role);
        }

        @Override
        public boolean isLeader(String role) {
            return roles.contains(role) && host.equals(properties.getProperty("nifi.cluster.node.address"));
        }

        @Override
        public Optional<String> getLeader(String role) {
            return Optional.of(host + ":" + properties.getClusterNodeProtocolPort());
        }
    }

    /** Keeps provenance events in memory, because the usual repositories are not on Maven Central. */
    public static final class Provenance extends StatelessProvenanceRepository {
        public Provenance() {
            super(100);
        }
    }

    public static void main(String[] arguments) throws Exception {
        System.setProperty(NiFiProperties.PROPERTIES_FILE_PATH, arguments[0]);
        properties = NiFiProperties.createBasicNiFiProperties(arguments[0]);
        var bundles = NarClassLoadersHolder.getInstance();
        bundles.init(properties.getFrameworkWorkingDirectory(), properties.getExtensionsWorkingDirectory());
        var extensions = new StandardExtensionDiscoveringManager();
        extensions.discoverExtensions(SystemBundle.create(properties), Set.of());
        ExtensionManagerHolder.init(extensions);

        var context = new AnnotationConfigApplicationContext();
        var database = properties.getDatabaseRepositoryPath().toFile();
        context.registerBean("auditService", AuditService.class, () -> new EntityStoreAuditService(database));
        context.registerBean("revisionManager", RevisionManager.class, Node::createRevisionManager);
        context.scan("org.apache.nifi.framework.configuration");
        context.refresh();

        var flow = context.getBean("flowService", FlowService.class);
        serveWebPort(context.getBean("clusterCoordinator", ClusterCoordinator.class));
        flow.start();
        flow.load(null);
        // NiFi's `Application` also starts the management server only after the flow has loaded.
        startManagementServer(context.getBean(ClusterDetailsFactory.class));
    }

    /** Reports no revisions, because the real manager belongs to the web application. */
    private static RevisionManager createRevisionManager() {
        return (RevisionManager) Proxy.newProxyInstance(
            Node.class.getClassLoader(),
            new Class<?>[] {RevisionManager.class},
            (proxy, method, values) -> switch (method.getName()) {
                case "getAllRevisions" -> new RevisionSnapshot(List.of(), 0L);
                case "getRevisionUpdateCount" -> 0L;
                case "reset" -> null;
                default -> method.invoke(Node.class, values);
            });
    }

    /** Gives the management server the same source of the cluster state as `JettyServer` does. */
    private static void startManagementServer(ClusterDetailsFactory details) {
        var server = (NiFiServer) Proxy.newProxyInstance(
            Node.class.getClassLoader(),
            new Class<?>[] {NiFiServer.class},
            (proxy, method, values) -> {
                if (method.getName().equals("getClusterDetailsFactory")) return details;
                throw new UnsupportedOperationException(method.getName());
            });
        // This address is the default of `ManagementServerProvider`, which is not public.
        new StandardManagementServer(new InetSocketAddress("127.0.0.1", 52020), server).start();
    }

    private static void serveWebPort(ClusterCoordinator coordinator) throws Exception {
        var host = properties.getProperty(NiFiProperties.WEB_HTTP_HOST);
        var web = HttpServer.create(new InetSocketAddress(host, properties.getPort()), 0);
        web.createContext("/", exchange -> {
            var states = coordinator.getConnectionStates().entrySet().stream()
                .filter(entry -> !entry.getValue().isEmpty())
                .map(entry -> entry.getKey() + " " + entry.getValue().size())
                .collect(Collectors.joining(", "));
            var elected = coordinator.getElectedActiveCoordinatorNode();
            var answer = (states + "\n" + (elected == null ? "" : elected.getSocketAddress())).getBytes();
            exchange.sendResponseHeaders(200, answer.length);
            exchange.getResponseBody().write(answer);
            exchange.close();
        });
        web.start();
    }
}
