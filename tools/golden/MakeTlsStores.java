import java.io.*;
import java.nio.file.*;
import java.security.*;
import java.security.cert.*;
import java.util.*;
import javax.net.ssl.*;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Java's part of make-tls-stores.mjs: a question a line, words apart by tabs, and a line of JSON for each. */
public class MakeTlsStores {
  public static void main(String[] args) throws Exception {
    PrintStream out = new PrintStream(args[1], "UTF-8");
    for (String line : Files.readAllLines(Path.of(args[0]))) {
      String[] words = line.split("\t", -1);
      String[] rest = Arrays.copyOfRange(words, 1, words.length);
      out.println(json(switch (words[0]) {
        case "keytool" -> { sun.security.tools.keytool.Main.main(rest); yield null; }
        case "set" -> System.setProperty(rest[0], rest[1]);
        case "key" -> key(rest[0], rest[1], rest[2], rest[3]);
        case "trust" -> subjects(trust(rest[0], rest.length > 1 ? rest[1] : null).getAcceptedIssuers()).stream().sorted().toList();
        case "verify" -> verify(rest[0], rest[1], rest[2]);
        case "name" -> name(rest[0]);
        default -> map(rest[0], rest[1].replace("<CR>", "\r"));
      }));
    }
  }

  static KeyStore open(String file, String password) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(new FileInputStream(file), password == null ? null : password.toCharArray());
    return store;
  }

  static X509Certificate[] chain(String file, String password, String keyPassword, String manager) throws Exception {
    KeyManagerFactory factory = KeyManagerFactory.getInstance(manager);
    factory.init(open(file, password), keyPassword.toCharArray());
    X509KeyManager keys = (X509KeyManager) factory.getKeyManagers()[0];
    for (String type : List.of("EC", "EdDSA", "RSA")) {
      String alias = keys.chooseServerAlias(type, null, null);
      if (alias != null) return keys.getCertificateChain(alias);
    }
    throw new IOException("no key in " + file);
  }

  static List<String> key(String file, String password, String keyPassword, String manager) throws Exception {
    return subjects(chain(file, password, keyPassword, manager));
  }

  static X509TrustManager trust(String file, String password) throws Exception {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(open(file, password));
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  static Object verify(String keyStore, String trustStore, String password) throws Exception {
    X509Certificate[] chain = chain(keyStore, password, password, "SunX509");
    trust(trustStore, password).checkServerTrusted(chain, "ECDHE_ECDSA");
    trust(trustStore, null).checkClientTrusted(chain, "EC");
    return null;
  }

  static List<String> subjects(X509Certificate[] certificates) {
    return Arrays.stream(certificates).map(one -> one.getSubjectX500Principal().getName()).toList();
  }

  static List<String> name(String base64) throws Exception {
    X509Certificate certificate = (X509Certificate) CertificateFactory.getInstance("X.509")
        .generateCertificate(new ByteArrayInputStream(Base64.getDecoder().decode(base64)));
    List<String> names = new ArrayList<>(List.of(certificate.getSubjectX500Principal().getName()));
    Map<Integer, String> kinds = Map.of(1, "email", 2, "dns", 4, "directory", 6, "uri", 7, "ip");
    if (certificate.getSubjectAlternativeNames() == null) return names;
    for (List<?> other : certificate.getSubjectAlternativeNames()) {
      if (kinds.containsKey(other.get(0))) names.add(kinds.get(other.get(0)) + " " + other.get(1));
    }
    return names;
  }

  static String map(String rules, String subject) {
    try {
      return "user " + SslPrincipalMapper.fromRules(rules).getName(subject);
    } catch (IOException noRule) {
      return "no rule";
    } catch (RuntimeException refused) {
      return "refused";
    }
  }

  static String json(Object value) {
    if (value == null) return "null";
    if (value instanceof List<?> list) return list.stream().map(MakeTlsStores::json).toList().toString();
    StringBuilder text = new StringBuilder("\"");
    value.toString().chars().forEach(unit -> text.append(String.format("\\u%04x", unit)));
    return text + "\"";
  }
}
