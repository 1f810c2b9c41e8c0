package streamkeeper.testkit;

import com.google.gson.reflect.TypeToken;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;

/** What a client needs to connect to a cluster. The methods that select something return a copy. */
public final class ClientSettings {
  /** In PEM. The certificate and the key are null unless the cluster requires client certificates. */
  public record Tls(String ca, String certificate, String key) {
    /** Omits the private key. */
    @Override
    public String toString() { return "Tls[ca=" + ca + ", certificate=" + certificate + "]"; }
  }

  /** Three PEM files, and two PKCS #12 stores with their password. */
  public record CertificateFiles(Path ca, Path certificate, Path key, Path trustStore, Path keyStore, String password) {
    /** Omits the password. */
    @Override
    public String toString() { return "CertificateFiles[" + ca.getParent() + "]"; }
  }

  private static final String SETTINGS = "client-settings";

  private final Route route;

  ClientSettings(Route route) { this.route = route; }

  /** The default is the first user besides admin. */
  public ClientSettings user(String name) { return new ClientSettings(route.with("user", name)); }

  public ClientSettings mechanism(LoginMechanism mechanism) {
    return new ClientSettings(route.withFor(SETTINGS, "mechanism", mechanism));
  }

  /** Selects the address for containers. */
  public ClientSettings inContainer() { return new ClientSettings(route.withFor(SETTINGS, "containers", true)); }

  /** A new, mutable map for Apache Kafka's clients, with bootstrap.servers. It refers to no files. */
  public Map<String, Object> properties() { return get("java", new TypeToken<>() {}); }

  /** Like {@link #properties}, for clients that are based on librdkafka. */
  public Map<String, String> librdkafka() { return get("librdkafka", new TypeToken<>() {}); }

  /** Null without SASL. */
  public String password() { return get("password", new TypeToken<>() {}); }

  /** Null without TLS. */
  public Tls tls() { return get("tls", new TypeToken<>() {}); }

  /** Writes the CA's certificate, and the user's certificate and key. The stores' password is changeit. */
  public CertificateFiles writeCertificates(Path directory) { return writeCertificates(directory, "changeit"); }

  public CertificateFiles writeCertificates(Path directory, String password) {
    var files = route.with("directory", directory.toAbsolutePath().toString()).with("password", password).post("write-certificates");
    Function<String, Path> path = name -> Path.of(files.get(name).getAsString());
    return new CertificateFiles(path.apply("ca"), path.apply("certificate"), path.apply("key"), path.apply("trustStore"),
        path.apply("keyStore"), password);
  }

  private <T> T get(String result, TypeToken<T> type) { return route.post(SETTINGS, result, type); }
}
