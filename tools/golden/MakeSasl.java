import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.*;
import java.security.Key;
import java.security.URIParameter;
import java.util.*;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.callback.*;
import javax.security.auth.login.*;
import javax.security.sasl.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.security.plain.internals.*;
import org.apache.kafka.common.security.scram.*;
import org.apache.kafka.common.security.scram.internals.*;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;
import org.jose4j.jwk.*;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.EllipticCurves;

/**
 * What Kafka's classes and the JDK make of JAAS texts and of first messages, and whole logins between their clients and servers:
 * java -cp KAFKA_JARS tools/golden/MakeSasl.java | gzip -9n > test/golden/security/sasl.json.gz
 */
public class MakeSasl {
    static final String SECURITY = "org.apache.kafka.common.security.";
    static final long NOW = System.currentTimeMillis() / 1000;
    static final Random RANDOM = new Random(16);
    static Path file;

    public static void main(String[] args) throws Exception {
        file = Files.createTempFile("sasl", ".txt");
        System.setProperty("known", "k");
        System.setProperty("blank", "");
        Map<String, Object> all = map("nowMs", NOW * 1000, "settings", jaas(false), "files", jaas(true), "scram", scram(),
            "digest", digest(), "listeners", listeners());
        Files.delete(file);
        System.out.write(new ObjectMapper().writeValueAsBytes(all));
        System.out.flush();
    }

    static Map<String, Object> map(Object... pairs) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (int at = 0; at < pairs.length; at += 2) map.put((String) pairs[at], pairs[at + 1]);
        return map;
    }

    static List<AppConfigurationEntry> entries(String text) {
        return JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(text))).configurationEntries();
    }

    static List<Object> jaas(boolean isFile) throws Exception {
        String[] pieces = {" ", "\n", "\r\n", "\r", "\t", "\"", "'", "\\", "\\n", "\\101", "\\477", "\\8", "\\\"", "/", "//", "/*", "*/",
            "/* x */", "// x\n", "*", "=", ";", "{", "}", "-", ".", "5", "-5", "_", "$", "@", "#", ",", "\u00e9", "\u9375", "\u0085", "\u00a0",
            "x", " k=v ", " k=\"\" ", " k='v' ", " 7=v ", "${known}", "${blank}", "${unknown}", "${{x}}", "${", "${/}", " k=\"${blank}\" ",
            " n.N optional;", "B { m.M required; };", "A {};"};
        String entry = "a.b.Module ReQuIrEd user_a-b=\"se cret\" plain=word.1 \"q k\"=\"\";";
        List<Object> cases = new ArrayList<>();
        for (int count = 0; count < 1000; count++) {
            StringBuilder text = new StringBuilder(isFile ? "A {\n " + entry + "\n};\n" : entry);
            for (int edits = count == 0 ? 0 : 1 + RANDOM.nextInt(3); edits > 0; edits--) {
                int at = RANDOM.nextInt(3) == 0 ? text.indexOf("cret") + 1 : RANDOM.nextInt(text.length() + 1);
                text.replace(at, at + (RANDOM.nextInt(4) == 0 ? 1 : 0), pieces[RANDOM.nextInt(pieces.length)]);
            }
            List<Object> parsed = new ArrayList<>();
            try {
                Files.writeString(file, text);
                AppConfigurationEntry[] found = isFile
                    ? Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri())).getAppConfigurationEntry("A")
                    : entries(text.toString()).toArray(new AppConfigurationEntry[0]);
                for (AppConfigurationEntry one : found == null ? new AppConfigurationEntry[0] : found) {
                    Map<String, Object> options = new HashMap<>(one.getOptions());
                    options.remove(null);
                    parsed.add(map("module", one.getLoginModuleName(), "flag", one.getControlFlag().toString().split(" ")[1], "options", options));
                }
            } catch (Exception refused) {
                parsed = null;
            }
            cases.add(map("text", text.toString(), "entries", parsed));
        }
        return cases;
    }

    static CallbackHandler knowing(String name, String password, boolean isToken, ScramCredential credential) {
        return callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback c) c.setName(name);
                if (callback instanceof PasswordCallback c) c.setPassword(password.toCharArray());
                if (callback instanceof RealmCallback c) c.setText(c.getDefaultText());
                if (callback instanceof AuthorizeCallback c) c.setAuthorized(true);
                if (callback instanceof ScramExtensionsCallback c && isToken) c.extensions(Map.of("tokenauth", "true"));
                if (callback instanceof ScramCredentialCallback c) c.scramCredential(credential);
                if (callback instanceof DelegationTokenCredentialCallback c) c.tokenOwner("owner");
            }
        };
    }

    /** What the client and the server say, by turns. */
    static List<String> converse(SaslClient client, SaslServer server) throws Exception {
        List<String> said = new ArrayList<>();
        byte[] bytes = client.hasInitialResponse() ? client.evaluateChallenge(new byte[0]) : new byte[0];
        while (!client.isComplete()) {
            said.add(new String(bytes, UTF_8));
            bytes = server.evaluateResponse(bytes);
            said.add(new String(bytes, UTF_8));
            bytes = client.evaluateChallenge(bytes);
        }
        return said;
    }

    static List<Object> scram() throws Exception {
        List<Object> cases = new ArrayList<>();
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            for (String[] user : new String[][] {{"alice", "secret"}, {"a=2C,b =", "p\u00e4ss\u00a0\u9375"}, {"token", "aG1hYw=="}}) {
                boolean isToken = user[0].equals("token");
                ScramCredential credential = new ScramFormatter(mechanism).generateCredential(user[1], 4096);
                CallbackHandler handler = knowing(user[0], user[1], isToken, credential);
                SaslServer server = new ScramSaslServer(mechanism, Map.of(), handler);
                cases.add(map("mechanism", mechanism.mechanismName(), "username", user[0], "password", user[1], "isToken", isToken,
                    "credential", ScramCredentialUtils.credentialToString(credential),
                    "said", converse(new ScramSaslClient(mechanism, handler), server), "name", server.getAuthorizationID()));
            }
        }
        return cases;
    }

    static List<Object> digest() throws Exception {
        List<Object> cases = new ArrayList<>();
        for (String[] service : new String[][] {{"zookeeper", "zk-sasl-md5"}, {"zookeeper-quorum", "zk-quorum-sasl-md5"}}) {
            for (String[] user : new String[][] {{"bob", "secret"}, {"q\"u\\o,te", "a:b"}, {"j\u00f6rg", "p\u00e4ss"}, {"\u9375", "\u00e4\u9375"}}) {
                CallbackHandler handler = knowing(user[0], user[1], false, null);
                cases.add(map("realm", service[1], "username", user[0], "password", user[1], "said", converse(
                    Sasl.createSaslClient(new String[] {"DIGEST-MD5"}, user[0], service[0], service[1], null, handler),
                    Sasl.createSaslServer("DIGEST-MD5", service[0], service[1], null, handler))));
            }
        }
        return cases;
    }

    static String part(String json) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(UTF_8));
    }

    /** Single quotes stand for double ones, and T+n for a time. */
    static String json(String claims) {
        return java.util.regex.Pattern.compile("T([+-]\\d+)").matcher("{" + claims.replace('\'', '"') + "}")
            .replaceAll(found -> String.valueOf(NOW + Long.parseLong(found.group(1))));
    }

    static String bearer(String token) {
        return "n,,\1auth=Bearer " + token + "\1\1";
    }

    static String sign(String algorithm, String id, Key key, String claims) throws Exception {
        JsonWebSignature signature = new JsonWebSignature();
        signature.setDoKeyValidation(false);
        signature.setAlgorithmHeaderValue(algorithm);
        if (id != null) signature.setKeyIdHeaderValue(id);
        signature.setKey(key);
        signature.setPayload(json(claims));
        return signature.getCompactSerialization();
    }

    static List<Object> listeners() throws Exception {
        List<Object> all = new ArrayList<>();
        all.add(listener("PLAIN", SECURITY + "plain.PlainLoginModule required username=u password=p user_a=s user_e=\"\" user_\u00e4=\u00f6;", Map.of(), null,
            List.of("\0a\0s", "a\0a\0s", "b\0a\0s", "b\0a\0x", "\0a\0x", "\0u\0p", "\0\0s", "\0e\0", "", "a", "a\0s", "\0a\0s\0", "\0\0\0\0\0", "\0\u00e4\0\u00f6")));
        all.add(listener("SCRAM-SHA-256", SECURITY + "scram.ScramLoginModule required;", Map.of(), null,
            List.of("n,,n=a,r=x", "y,,n=a,r=x", "p=tls-unique,,n=a,r=x", "n,a=a,n=a,r=x", "n,a=b,n=a,r=x", "n,a=,n=a,r=x", "n,,m=x,n=a,r=x", "n,,n=,r=x",
                "n,,n=a=,r=x", "n,,n=a=2c,r=x", "n,,n=\u00e4,r=x", "n,,n=a,r=", "n,,n=a,r=x y", "n,,n=a,r=x=", "n,,n=a,r=x,", "n,,n=a,r=x,k=v=w", "n,,n=a,r=x,k=",
                "n,,n=a,r=x,k1=v", "n,,n=a,r=x\n", "n,,r=x,n=a", "n,,n=a\0,r=x", "")));

        String good = "'sub':'a','exp':T+600,'iat':T-600";
        List<String> claims = new ArrayList<>(List.of(good, "'sub':'a','exp':T+600", "'sub':'a','iat':T-600", "'exp':T+600,'iat':T-600"));
        for (String more : List.of("'exp':T-100", "'exp':T+600.75", "'exp':'T+600'", "'exp':null", "'iat':T+300", "'iat':T+700", "'iat':-5", "'iat':'x'", "'iat':null",
                "'nbf':T+300", "'nbf':T-300", "'nbf':'x'", "'nbf':null", "'sub':' a '", "'sub':' '", "'sub':5", "'sub':true", "'sub':null", "'sub':['a']", "'sub':{}",
                "'scope':'r'", "'scope':'r w'", "'scope':['r',' w']", "'scope':['r','r']", "'scope':''", "'scope':5", "'scope':[]", "'who':'b','may':['w','r']",
                "'aud':'k'", "'aud':[]", "'aud':null", "'aud':'k','iss':'i'", "'aud':['x','l'],'iss':'i'", "'aud':'x','iss':'i'", "'aud':'k','iss':'j'",
                "'aud':['k',5],'iss':'i'", "'iss':'i'", "'iss':5", "'jti':5", "'aud':'k','iss':'i','who':'b'")) {
            String name = more.substring(0, 6);
            claims.add(String.join(",", Arrays.stream(good.split(",")).filter(claim -> !claim.startsWith(name)).toList()) + "," + more);
        }

        String oauth = SECURITY + "oauthbearer.OAuthBearerLoginModule required";
        String none = part("{\"alg\":\"none\"}") + ".";
        String token = none + part(json(good)) + ".";
        List<String> unsecured = new ArrayList<>(List.of(bearer(token + "x"), bearer("x"), bearer(token + "."), bearer(""), "\1", "", "n,,\1\1",
            "n,a=a,\1auth=Bearer " + token + "\1\1", "n,a=b,\1auth=Bearer " + token + "\1\1", "n,a=,\1auth=Bearer " + token + "\1\1",
            "y,,\1auth=Bearer " + token + "\1\1", "n,,\1host=h\1auth=bEARER  " + token + "\1trace=a b=c\1\1", "n,,\1auth=Bearer " + token + "\1",
            "n,,\1auth=Bearer " + token + "\1k1=v\1\1", "n,,\1auth=Bearer " + token + "\1k=\1\1", "n,,\1auth=Basic " + token + "\1\1"));
        for (String one : claims) unsecured.add(bearer(none + part(json(one)) + "."));
        for (String options : List.of("", "unsecuredValidatorRequiredScope=\"r  w\"", "unsecuredValidatorAllowableClockSkewMs=\"400000\"",
                "unsecuredValidatorPrincipalClaimName=who unsecuredValidatorScopeClaimName=may unsecuredValidatorRequiredScope=r")) {
            all.add(listener("OAUTHBEARER", oauth + " " + options + ";", Map.of(), null, unsecured));
        }

        Map<String, PublicJsonWebKey> keys = new LinkedHashMap<>();
        keys.put("rsa", RsaJwkGenerator.generateJwk(2048));
        keys.put("weak", RsaJwkGenerator.generateJwk(1024));
        keys.put("256", EcJwkGenerator.generateJwk(EllipticCurves.P256));
        keys.put("384", EcJwkGenerator.generateJwk(EllipticCurves.P384));
        keys.put("512", EcJwkGenerator.generateJwk(EllipticCurves.P521));
        keys.put("ed", OkpJwkGenerator.generateJwk("Ed25519"));
        keys.put("enc", EcJwkGenerator.generateJwk(EllipticCurves.P256));
        keys.get("enc").setUse("enc");
        keys.forEach((id, key) -> key.setKeyId(id));
        String jwks = new JsonWebKeySet(new ArrayList<>(keys.values())).toJson();
        List<String> signed = new ArrayList<>();
        for (String one : claims) signed.add(bearer(sign("ES256", "256", keys.get("256").getPrivateKey(), one)));
        List<String> withAlgorithms = new ArrayList<>(signed);
        withAlgorithms.add(bearer(token));
        withAlgorithms.add(bearer(sign("HS256", "rsa", new SecretKeySpec(keys.get("rsa").getPublicKey().getEncoded(), "HMAC"), good)));
        for (String line : List.of("RS256 rsa rsa", "RS384 rsa rsa", "RS512 rsa rsa", "PS256 rsa rsa", "PS384 rsa rsa", "PS512 rsa rsa", "RS256 weak weak", "ES384 384 384",
                "ES512 512 512", "EdDSA ed ed", "ES256 enc enc", "ES256 256 enc", "ES256 other 256", "ES256 rsa 256", "ES384 - 384", "RS256 - rsa")) {
            String[] words = line.split(" ");
            withAlgorithms.add(bearer(sign(words[0], words[1].equals("-") ? null : words[1], keys.get(words[2]).getPrivateKey(), good)));
        }
        String prefix = "sasl.oauthbearer.";
        all.add(listener("OAUTHBEARER", oauth + ";", Map.of(), jwks, withAlgorithms));
        all.add(listener("OAUTHBEARER", oauth + ";", Map.of(prefix + "expected.audience", "k, l", prefix + "expected.issuer", "i"), jwks, signed));
        all.add(listener("OAUTHBEARER", oauth + ";", Map.of(prefix + "clock.skew.seconds", "400"), jwks, signed));
        all.add(listener("OAUTHBEARER", oauth + ";", Map.of(prefix + "sub.claim.name", "who", prefix + "scope.claim.name", "may"), jwks, signed));
        return all;
    }

    static Object listener(String mechanism, String jaas, Map<String, String> settings, String jwks, List<String> messages) throws Exception {
        Map<String, String> given = new HashMap<>(settings);
        if (jwks != null) given.put("sasl.oauthbearer.jwks.endpoint.url", Files.writeString(file, jwks).toUri().toString());
        AuthenticateCallbackHandler handler = !mechanism.equals("OAUTHBEARER") ? new PlainServerCallbackHandler()
            : jwks == null ? new OAuthBearerUnsecuredValidatorCallbackHandler() : new OAuthBearerValidatorCallbackHandler();
        handler.configure(new ConfigDef().withClientSaslSupport().parse(given), mechanism, entries(jaas));
        CallbackHandler anybody = knowing("a", "", false, new ScramCredential(new byte[1], new byte[32], new byte[32], 4096));
        List<Object> cases = new ArrayList<>();
        for (String message : messages) {
            SaslServer server = switch (mechanism) {
                case "PLAIN" -> new PlainSaslServer(handler);
                case "OAUTHBEARER" -> new OAuthBearerSaslServer(handler);
                default -> new ScramSaslServer(ScramMechanism.SCRAM_SHA_256, Map.of(), anybody);
            };
            String outcome;
            try {
                server.evaluateResponse(message.getBytes(UTF_8));
                if (!server.isComplete() && mechanism.equals("OAUTHBEARER")) server.evaluateResponse(new byte[] {1});
                outcome = !server.isComplete() ? "challenge"
                    : "done " + server.getAuthorizationID() + " until " + server.getNegotiatedProperty("CREDENTIAL.LIFETIME.MS");
            } catch (SaslAuthenticationException told) {
                outcome = "told " + told.getMessage();
            } catch (SaslException untold) {
                outcome = "failed";
            } catch (RuntimeException accident) {
                outcome = "closed";
            }
            cases.add(map("message", message, "outcome", outcome));
        }
        handler.close();
        return map("mechanism", mechanism, "jaas", jaas, "settings", settings, "jwks", jwks, "cases", cases);
    }
}
