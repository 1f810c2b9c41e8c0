import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.security.PasswordEncoder;

/**
 * Passwords as Apache's brokers keep them in ZooKeeper, one a line, for test/golden/security/passwords.txt.
 *
 * <pre>java -cp 'JARS_OF_KAFKA_3.9/*' tools/golden/MakePasswords.java</pre>
 */
public class MakePasswords {
  public static void main(String[] args) throws Exception {
    print(null, "AES/CBC/PKCS5Padding", 128, 4096);
    print("PBKDF2WithHmacSHA1", "AES/CBC/PKCS5Padding", 192, 1024);
    print("PBKDF2WithHmacSHA256", "AES/GCM/NoPadding", 256, 1024);
    for (String mode : new String[] {"CTR", "CFB", "OFB"}) print(null, "AES/" + mode + "/NoPadding", 128, 1024);
  }

  static void print(String keyFactory, String cipher, int keyLength, int iterations) throws Exception {
    PasswordEncoder encoder = PasswordEncoder.encrypting(new Password("s\u00e9cret"), keyFactory, cipher, keyLength, iterations);
    System.out.println(encoder.encode(new Password("p\u00e4ss, word: \ud83d\ude00 of several blocks")));
  }
}
