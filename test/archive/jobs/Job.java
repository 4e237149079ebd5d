// Hashes the lines of a file into another, through NIO. See ../real-jobs.
import java.nio.file.*;
import java.security.MessageDigest;
import java.util.HexFormat;

public class Job {
  public static void main(String[] arguments) throws Exception {
    var digest = MessageDigest.getInstance("SHA-256");
    int count = 0;
    try (var input = Files.newBufferedReader(Path.of("../input"));
        var result = Files.newBufferedWriter(Path.of("result"))) {
      for (String line; (line = input.readLine()) != null; ) {
        result.write(HexFormat.of().formatHex(digest.digest(line.getBytes())) + "\n");
        if (++count % 10000 == 0) {
          System.out.println(System.getProperty("user.name") + " " + count);
          Files.createDirectories(Path.of("../at" + count / 10000));
          while (!Files.exists(Path.of("../go" + count / 10000))) {
            Thread.sleep(20);
          }
        }
      }
    }
  }
}
