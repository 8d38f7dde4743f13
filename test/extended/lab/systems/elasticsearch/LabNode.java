import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import org.elasticsearch.bootstrap.BootstrapCheck;
import org.elasticsearch.bootstrap.BootstrapContext;
import org.elasticsearch.common.logging.LogConfigurator;
import org.elasticsearch.common.settings.Settings;
import org.elasticsearch.common.transport.BoundTransportAddress;
import org.elasticsearch.env.Environment;
import org.elasticsearch.node.InternalSettingsPreparer;
import org.elasticsearch.node.Node;
import org.elasticsearch.plugins.PluginsLoader;

/**
 * An Elasticsearch node from the published jars, for the lab. Argument: a home directory with
 * {@code config/elasticsearch.yml}, and in {@code modules/transport-netty4} the transport's jars, as the
 * distribution has them. The launcher installs no system call filters or entitlements. It runs the
 * bootstrap checks only if the home directory contains the file {@code enforce-bootstrap-checks}.
 */
class LabNode {
  private static final String TRANSPORT = "transport-netty4";
  private static final String DESCRIPTOR = "plugin-descriptor.properties";

  public static void main(String[] arguments) throws Exception {
    Path home = Path.of(arguments[0]);
    LogConfigurator.configureWithoutConfig(Settings.builder().put("logger.level", "INFO").build());
    describe(home.resolve("modules").resolve(TRANSPORT));
    Environment environment =
        InternalSettingsPreparer.prepareEnvironment(
            Settings.builder().put("path.home", home).build(), Map.of(), null, () -> "unnamed");
    PluginsLoader plugins =
        PluginsLoader.createPluginsLoader(
            PluginsLoader.loadModulesBundles(environment.modulesDir()),
            PluginsLoader.loadPluginsBundles(environment.pluginsDir()),
            Map.of());
    new Node(environment, plugins) {
      @Override
      protected void validateNodeBeforeAcceptingRequests(
          BootstrapContext context, BoundTransportAddress address, List<BootstrapCheck> checks) {
        if (Files.exists(home.resolve("enforce-bootstrap-checks"))) runChecks(context, address, checks);
      }
    }.start();
    // The node's own threads are daemons, which keep no JVM alive.
    Thread.currentThread().join();
  }

  /** Runs the server's own bootstrap checks through reflection, because they are not public. */
  private static void runChecks(
      BootstrapContext context, BoundTransportAddress address, List<BootstrapCheck> checks) {
    try {
      var method =
          Class.forName("org.elasticsearch.bootstrap.BootstrapChecks")
              .getDeclaredMethod(
                  "check", BootstrapContext.class, BoundTransportAddress.class, List.class);
      method.setAccessible(true);
      method.invoke(null, context, address, checks);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error.getCause());
    }
  }

  /** Extracts the transport module's descriptor from its jar into the module directory. */
  private static void describe(Path module) throws Exception {
    try (var jars = Files.newDirectoryStream(module, TRANSPORT + "-*.jar")) {
      for (Path path : jars) {
        try (JarFile jar = new JarFile(path.toFile())) {
          var entry = jar.getEntry("META-INF/es-plugins/" + TRANSPORT + "/" + DESCRIPTOR);
          try (InputStream descriptor = jar.getInputStream(entry)) {
            Files.copy(
                descriptor, module.resolve(DESCRIPTOR), StandardCopyOption.REPLACE_EXISTING);
          }
        }
      }
    }
  }
}
