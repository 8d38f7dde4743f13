import java.nio.file.Path;
import java.util.Map;
import org.apache.logging.log4j.LogManager;
import org.elasticsearch.common.logging.HeaderWarningAppender;
import org.elasticsearch.common.logging.LogConfigurator;
import org.elasticsearch.common.logging.Loggers;
import org.elasticsearch.common.settings.Settings;
import org.elasticsearch.env.Environment;
import org.elasticsearch.node.InternalSettingsPreparer;
import org.elasticsearch.node.Node;
import org.elasticsearch.plugins.PluginsLoader;

/**
 * Starts an Elasticsearch node with the modules of the home directory in the first argument. The
 * launcher runs no bootstrap checks, and installs no system call filters or entitlements.
 */
class SecuredNode {
  public static void main(String[] arguments) throws Exception {
    LogConfigurator.configureESLogging();
    LogConfigurator.configureWithoutConfig(Settings.builder().put("logger.level", "INFO").build());
    // The log4j2.properties of the distribution adds this appender, which sends the Warning header.
    var warnings = HeaderWarningAppender.createAppender("header_warning", null);
    warnings.start();
    Loggers.addAppender(LogManager.getLogger("org.elasticsearch.deprecation"), warnings);
    Settings settings = Settings.builder().put("path.home", Path.of(arguments[0])).build();
    Environment environment =
        InternalSettingsPreparer.prepareEnvironment(settings, Map.of(), null, () -> "unnamed");
    // The last argument turns off qualified exports, because the server runs on the class path.
    PluginsLoader plugins =
        PluginsLoader.createPluginsLoader(
            PluginsLoader.loadModulesBundles(environment.modulesDir(), false),
            PluginsLoader.loadPluginsBundles(environment.pluginsDir(), false),
            Map.of(),
            false);
    new Node(environment, plugins).start();
    // The main thread must wait, because the node's own threads are daemons.
    Thread.currentThread().join();
  }
}
