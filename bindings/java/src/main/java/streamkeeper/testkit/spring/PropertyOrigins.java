package streamkeeper.testkit.spring;

import java.net.URL;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ClassUtils;

/** Tells the properties that a test sets from those of the application. It ignores the cluster's own properties. */
final class PropertyOrigins {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^${}:]+)");
  /** Separators, and the index of a list's first element. */
  private static final Pattern IGNORED_IN_NAMES = Pattern.compile("(\\[0]|_0_?)$|[-._\\[\\]]");
  private static final Pattern CLASS_PATH_RESOURCE = Pattern.compile("class path resource \\[(.+?)]");
  /** Where Maven, Gradle, IntelliJ IDEA and Eclipse put src/main/resources. */
  private static final Pattern MAIN_RESOURCES = Pattern.compile("/(target/classes|resources/main|out/production|bin/main)/");

  private record Definition(PropertySource<?> source, String key) {
    String value() { return String.valueOf(source.getProperty(key)); }
  }

  private final ConfigurableEnvironment environment;
  private final List<String> testProfiles;

  PropertyOrigins(ConfigurableEnvironment environment, List<String> testProfiles) {
    this.environment = environment;
    this.testProfiles = testProfiles;
  }

  boolean isSet(String name) { return find(name).isPresent(); }

  /** The value that the property would have without the cluster. */
  Optional<String> valueOf(String name) { return find(name).map(Definition::value).map(environment::resolvePlaceholders); }

  /** Also true if the test sets a placeholder in the application's value. */
  boolean isSetByTest(String name) { return isSetByTest(name, new HashSet<>()); }

  private boolean isSetByTest(String name, Set<String> visited) {
    Definition definition = visited.add(name) ? find(name).orElse(null) : null;
    if (definition == null) return false;
    return belongsToTest(definition.source())
        || PLACEHOLDER.matcher(definition.value()).results().anyMatch(match -> isSetByTest(match.group(1), visited));
  }

  /** Accepts each spelling that Spring Boot binds, such as camel case and the names of environment variables. */
  private Optional<Definition> find(String name) {
    String wanted = normalize(name);
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source.getName().startsWith(ApplicationConnection.SOURCE)) continue;
      if (!(source instanceof EnumerablePropertySource<?> enumerable)) continue;
      for (String key : enumerable.getPropertyNames()) {
        if (normalize(key).equals(wanted)) return Optional.of(new Definition(source, key));
      }
    }
    return Optional.empty();
  }

  private static String normalize(String name) { return IGNORED_IN_NAMES.matcher(name).replaceAll("").toLowerCase(Locale.ROOT); }

  /** Spring puts inline and dynamic properties, and the files of TestPropertySource, before the system properties. */
  private boolean belongsToTest(PropertySource<?> source) {
    var sources = environment.getPropertySources();
    var system = PropertySource.named(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
    return sources.precedenceOf(source) <= sources.precedenceOf(system) || (isOfTestProfile(source) && !isMainResource(source));
  }

  private boolean isOfTestProfile(PropertySource<?> source) {
    Object condition = source.getProperty("spring.config.activate.on-profile");
    return testProfiles.stream().anyMatch(profile -> profile.equals(condition) || source.getName().contains("-" + profile + "."));
  }

  /** A test may also activate the application's production profile. */
  private static boolean isMainResource(PropertySource<?> source) {
    var resource = CLASS_PATH_RESOURCE.matcher(source.getName());
    URL url = resource.find() ? ClassUtils.getDefaultClassLoader().getResource(resource.group(1)) : null;
    return url != null && MAIN_RESOURCES.matcher(url.toString()).find();
  }
}
