import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** For each line with a reader's and a writer's schema: prints Apache Avro's verdict, and its text of the reader's. */
public class Judge {
  public static void main(String[] arguments) {
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).lines().forEach(line -> {
      String[] texts = line.split("\t");
      try {
        Schema reader = parse(texts[0]);
        var verdict = SchemaCompatibility.checkReaderWriterCompatibility(reader, parse(texts[1])).getType();
        System.out.println(verdict + "\t" + reader);
      } catch (org.apache.avro.AvroRuntimeException invalid) {
        System.out.println("INVALID");
      }
    });
  }

  private static Schema parse(String text) {
    return new Schema.Parser().setValidateDefaults(false).parse(text);
  }
}
