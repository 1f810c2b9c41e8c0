import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.util.JsonFormat;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/**
 * Takes lines of a message's name (or "avro"), a value as JSON and our bytes of it. Fails unless both are the same
 * value to Java's libraries, and prints their bytes.
 */
public class SchemaPeer {
  public static void main(String[] args) throws Exception {
    Schema.Parser parser = new Schema.Parser();
    parser.parse(Path.of(args[0], "money.avsc").toFile());
    Schema schema = parser.parse(Path.of(args[0], "order.avsc").toFile());
    Map<String, FileDescriptor> files = new HashMap<>();
    for (var file : FileDescriptorSet.parseFrom(Files.readAllBytes(Path.of(args[1]))).getFileList()) {
      FileDescriptor[] imports = file.getDependencyList().stream().map(files::get).toArray(FileDescriptor[]::new);
      files.put(file.getName(), FileDescriptor.buildFrom(file, imports));
    }
    for (String line : new String(System.in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
      String[] parts = line.split("\t");
      byte[] ours = HexFormat.of().parseHex(parts[2]);
      byte[] theirs = parts[0].equals("avro")
          ? avro(schema, parts[1], ours)
          : protobuf(files.get("order.proto"), parts[0].split("\\."), parts[1], ours);
      System.out.println(HexFormat.of().formatHex(theirs));
    }
  }

  static byte[] avro(Schema schema, String json, byte[] ours) throws Exception {
    GenericDatumReader<Object> reader = new GenericDatumReader<>(schema);
    Object value = reader.read(null, DecoderFactory.get().jsonDecoder(schema, json));
    same(value, reader.read(null, DecoderFactory.get().binaryDecoder(ours, null)));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    // It writes arrays and maps in blocks with their sizes, which ours does not.
    Encoder encoder = EncoderFactory.get().blockingBinaryEncoder(bytes, null);
    new GenericDatumWriter<>(schema).write(value, encoder);
    encoder.flush();
    return bytes.toByteArray();
  }

  static byte[] protobuf(FileDescriptor file, String[] name, String json, byte[] ours) throws Exception {
    Descriptor type = file.findMessageTypeByName(name[1]);
    if (name.length > 2) type = type.findNestedTypeByName(name[2]);
    DynamicMessage.Builder builder = DynamicMessage.newBuilder(type);
    JsonFormat.parser().merge(json, builder);
    same(builder.build(), DynamicMessage.parseFrom(type, ours));
    return builder.build().toByteArray();
  }

  static void same(Object expected, Object read) {
    if (!expected.equals(read)) throw new AssertionError(read + " is not " + expected);
  }
}
