import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.opensearch.Version;
import org.opensearch.common.logging.LogConfigurator;
import org.opensearch.common.settings.Settings;
import org.opensearch.env.Environment;
import org.opensearch.node.InternalSettingsPreparer;
import org.opensearch.node.Node;
import org.opensearch.plugins.PluginInfo;

/**
 * Starts an OpenSearch node in the home directory of the first argument. It loads the transport and
 * the security plugin from the class path, because the server's published dependencies lack the class
 * loader for plugins. It runs no bootstrap checks, and installs no system call filters or agent.
 */
class SecuredNode extends Node {
  private SecuredNode(Environment environment) {
    super(
        environment,
        List.of(
            describePlugin("org.opensearch.transport.Netty4ModulePlugin"),
            describePlugin("org.opensearch.security.OpenSearchSecurityPlugin")),
        true);
  }

  public static void main(String[] arguments) throws Exception {
    LogConfigurator.configureWithoutConfig(Settings.builder().put("logger.level", "INFO").build());
    Settings settings = Settings.builder().put("path.home", Path.of(arguments[0])).build();
    new SecuredNode(
            InternalSettingsPreparer.prepareEnvironment(settings, Map.of(), null, () -> "unnamed"))
        .start();
    // The main thread must wait, because the node's own threads are daemons.
    Thread.currentThread().join();
  }

  private static PluginInfo describePlugin(String name) {
    return new PluginInfo(name, name, "1", Version.CURRENT, "21", name, List.of(), false);
  }
}
